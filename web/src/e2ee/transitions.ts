// Decides what this client sends and accepts: which epoch, plaintext, or nothing. It follows the
// node's `encryption` state only as far as that cannot weaken the meeting unnoticed.

import type { EncryptionState } from '../wire';
import type { FrameCrypto, SendMode } from './frames';
import type { EncryptionMode } from './status';

/** After this long a client sends with the epoch that it entered, whatever the node says. */
const forceSwitchMs = 5000;
/** Plaintext that was in flight is accepted for this long after encryption returns. */
const plaintextDrainMs = 1000;

type Timer = ReturnType<typeof setTimeout>;

export class Transitions {
  private readonly frames: Pick<FrameCrypto, 'setSendMode' | 'acceptPlaintext'>;
  private readonly changed: () => void;
  private firstEpoch = Infinity;
  private lastEpoch = 0; // that this client has entered
  private sendEpoch = 0; // never decreases
  private sendsPlaintext = false;
  private acceptsPlaintext = false;
  private paused = false;
  private drainTimer: Timer | undefined;
  private readonly switchTimers = new Set<Timer>();

  /** `changed` is called when a timer changes the mode. */
  constructor(frames: Pick<FrameCrypto, 'setSendMode' | 'acceptPlaintext'>, changed: () => void) {
    this.frames = frames;
    this.changed = changed;
  }

  get mode(): EncryptionMode {
    if (this.acceptsPlaintext || this.sendsPlaintext) return 'fallback';
    return this.hasSendKey ? 'encrypted' : 'starting';
  }

  /** Acts on a state whose fallback the caller has checked against the pin. */
  async follow({ phase, epoch, fallback }: EncryptionState): Promise<void> {
    const plaintext = fallback.length > 0;
    if (plaintext) {
      clearTimeout(this.drainTimer);
      this.drainTimer = undefined;
      this.acceptsPlaintext = true;
      await this.frames.acceptPlaintext(true);
    }
    if (phase !== 'execute') return;
    this.sendsPlaintext = plaintext;
    this.sendEpoch = Math.max(this.sendEpoch, epoch);
    if (!plaintext && this.acceptsPlaintext) this.drainTimer ??= setTimeout(() => void this.endPlaintext().then(this.changed), plaintextDrainMs);
    await this.applySendMode();
  }

  /** Stops sending and accepting plaintext at once. */
  async endPlaintext(): Promise<void> {
    clearTimeout(this.drainTimer);
    this.drainTimer = undefined;
    this.acceptsPlaintext = this.sendsPlaintext = false;
    await Promise.all([this.frames.acceptPlaintext(false), this.applySendMode()]);
  }

  /** Call when the frame worker has the keys of a new epoch. */
  entered(epoch: number): Promise<void> {
    if (epoch !== this.lastEpoch + 1 || this.firstEpoch === Infinity) this.firstEpoch = epoch;
    this.lastEpoch = epoch;
    const timer = setTimeout(() => {
      this.switchTimers.delete(timer);
      if (this.sendEpoch >= epoch) return;
      this.sendEpoch = epoch;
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

  close(): void {
    for (const timer of [this.drainTimer, ...this.switchTimers]) clearTimeout(timer);
  }

  private get hasSendKey(): boolean {
    return this.firstEpoch <= this.sendEpoch && this.sendEpoch <= this.lastEpoch;
  }

  private applySendMode(): Promise<void> {
    const encrypted: SendMode = this.hasSendKey && !this.paused ? this.sendEpoch : 'nothing';
    return this.frames.setSendMode(this.sendsPlaintext ? 'plaintext' : encrypted);
  }
}
