// Decides what this client sends and accepts: which epoch, plaintext, or nothing. It follows the
// node's `encryption` state only as far as the user has agreed to weaker protection.

import type { EncryptionState } from '../wire';
import type { FrameCrypto, SendMode } from './frames';
import type { SendConsent } from './sendconsent';
import type { EncryptionMode } from './status';

/** After this long a client sends with the epoch that it entered, whatever the node says. */
const forceSwitchMs = 5000;
/** Plaintext that was in flight is accepted for this long after encryption returns. */
const plaintextDrainMs = 1000;

type Timer = ReturnType<typeof setTimeout>;
type Consent = Pick<SendConsent, 'holds' | 'allowsPlaintext' | 'requirePlaintext'>;

export class Transitions {
  private readonly frames: Pick<FrameCrypto, 'setSendMode' | 'acceptPlaintext'>;
  private readonly consent: Consent;
  private readonly changed: () => void;
  private firstEpoch = Infinity;
  private lastEpoch = 0; // that this client has entered
  private sendEpoch = 0; // never decreases
  private sendsPlaintext = false;
  private acceptsPlaintext = false;
  private pendingRefusals = 0; // of plaintext, which the worker or a jitter buffer may still pass
  private paused = false;
  private closed = false;
  private drainTimer: Timer | undefined;
  private readonly switchTimers = new Set<Timer>();

  /** `changed` is called when a timer changes the mode. */
  constructor(frames: Pick<FrameCrypto, 'setSendMode' | 'acceptPlaintext'>, consent: Consent, changed: () => void) {
    this.frames = frames;
    this.consent = consent;
    this.changed = changed;
  }

  get mode(): EncryptionMode {
    if (this.acceptsPlaintext || this.sendsPlaintext || this.pendingRefusals > 0) return 'fallback';
    return this.hasSendKey ? 'encrypted' : 'starting';
  }

  /** No earlier epoch is sent with any more. */
  get oldestSendEpoch(): number {
    return Math.max(this.firstEpoch, this.sendEpoch);
  }

  /** Acts on a state whose fallback the caller has checked against the pin. */
  async follow({ phase, epoch, fallback }: EncryptionState): Promise<void> {
    if (this.closed) return; // the consent belongs to the next session by now
    const plaintext = fallback.length > 0;
    if (plaintext) {
      clearTimeout(this.drainTimer);
      this.drainTimer = undefined;
      this.acceptsPlaintext = true;
      this.consent.requirePlaintext(fallback.map((cause) => cause.kind));
      await this.frames.acceptPlaintext(true);
    }
    if (this.sendsPlaintext) this.sendEpoch = Math.max(this.sendEpoch, epoch); // no earlier epoch is in use
    if (phase === 'execute') {
      this.sendsPlaintext = plaintext;
      this.sendEpoch = Math.max(this.sendEpoch, epoch);
      if (!plaintext && this.acceptsPlaintext) this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), plaintextDrainMs);
    }
    if (!plaintext && !this.sendsPlaintext) this.consent.requirePlaintext(null);
    await this.applySendMode();
  }

  /** Stops sending and accepting plaintext at once. The mode changes when that has taken effect. */
  async endPlaintext(): Promise<void> {
    clearTimeout(this.drainTimer);
    this.drainTimer = undefined;
    const refusals = this.acceptsPlaintext ? 1 : 0;
    this.pendingRefusals += refusals;
    this.acceptsPlaintext = this.sendsPlaintext = false;
    this.consent.requirePlaintext(null);
    await Promise.all([this.frames.acceptPlaintext(false), this.applySendMode()]);
    this.pendingRefusals -= refusals;
  }

  /** Call when the frame worker has the keys of a new epoch. */
  entered(epoch: number): Promise<void> {
    if (epoch !== this.lastEpoch + 1 || this.firstEpoch === Infinity) this.firstEpoch = epoch;
    this.lastEpoch = epoch;
    const timer = setTimeout(() => {
      this.switchTimers.delete(timer);
      if (this.sendEpoch >= epoch) return;
      this.sendEpoch = epoch;
      if (this.mode === 'encrypted') this.consent.requirePlaintext(null); // the lock can close without a valid state
      void this.applySendMode().then(this.changed);
    }, forceSwitchMs);
    this.switchTimers.add(timer);
    return this.applySendMode();
  }

  /** While paused, nothing encrypted is sent. */
  pause(paused: boolean): Promise<void> {
    this.paused = paused;
    return this.applySendMode();
  }

  /** Call when the user's consent has changed. */
  applySendMode(): Promise<void> {
    return this.frames.setSendMode(this.sendMode);
  }

  close(): void {
    this.closed = true;
    for (const timer of [this.drainTimer, ...this.switchTimers]) clearTimeout(timer);
  }

  private get hasSendKey(): boolean {
    return this.firstEpoch <= this.sendEpoch && this.sendEpoch <= this.lastEpoch;
  }

  private get sendMode(): SendMode {
    if (this.sendsPlaintext) return this.consent.allowsPlaintext ? 'plaintext' : 'nothing';
    return this.hasSendKey && !this.paused && !this.consent.holds ? this.sendEpoch : 'nothing';
  }
}
