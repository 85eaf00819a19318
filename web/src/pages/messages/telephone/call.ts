// A telephone call of this tab.

import { failureOf } from '../../../lib/api';
import { Signal } from '../../../ui/signal';
import type { Shell } from '../shell';
import { Connection } from './connection';
import type { ConnectionHooks } from './connection';
import type { Outcome, Party, Status } from './control';
import { EmergencyStream } from './emergencystream';

/** How long an emergency call waits for its room and the gateway, before it does without the room. */
const emergencySetupMs = 4000;

export interface CallState {
  readonly phase: 'connecting' | Status['state'];
  readonly party: Party;
  /** In Unix milliseconds; 0 until the answer. */
  readonly connectedAt: number;
  readonly muted: boolean;
  readonly held: boolean;
  readonly transferring: boolean;
  /** The user must confirm an emergency before the call does without its room. */
  readonly offersFallback?: boolean;
  /** The system has muted the microphone of a call without a room. */
  readonly streamInterrupted?: boolean;
  /** Why the call has ended or, until then, why a transfer has failed. */
  readonly outcome: Outcome;
}

export interface CallOptions {
  readonly party: Party;
  readonly isIncoming?: boolean;
  /** Any failure then tells the user to find another phone. */
  readonly emergency?: 'known' | 'claimed' | undefined;
  /** Lets an emergency call fall back to an EmergencyStream. */
  readonly emergencyPass?: string | undefined;
  /** Keys that the gateway sends after the answer, if its policy allows them. */
  readonly keys?: string;
  /** The held call that the user wants to transfer to this one. */
  readonly consultsFor?: TelephoneCall | undefined;
}

export class TelephoneCall {
  /** Empty until the appliance has recorded the call. */
  id = '';
  readonly options: CallOptions;
  readonly state: Signal<CallState>;
  readonly connection: Connection;
  /** Names this call to the gateway in an attended transfer. */
  joinKey = '';
  /** The number of the other party, if a transfer has replaced the first one. */
  transferredNumber = '';
  private transport: Connection | EmergencyStream;
  private readonly hooks: ConnectionHooks;
  /** Set from the opening of the microphone until the gateway is told to dial. */
  private fallbackTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(app: Shell, options: CallOptions) {
    this.options = options;
    this.state = new Signal<CallState>({
      phase: 'connecting', party: options.party, connectedAt: 0, muted: false, held: false, transferring: false, outcome: { reason: '' },
    });
    this.hooks = {
      joined: () => {
        this.cancelFallback();
        this.update({ transferring: false, offersFallback: false }); // a transfer does not survive its gateway
        this.transport.sendCommand({ held: this.state.get().held, postDial: this.hasRoom ? options.keys ?? '' : '' });
      },
      status: (status) => this.applyStatus(status),
      ended: (outcome) => this.applyRemoteEnd(outcome),
    };
    this.transport = this.connection = new Connection(app, { ...this.hooks, ended: (outcome) => this.handleRoomEnd(outcome) });
  }

  get hasRoom(): boolean {
    return this.transport === this.connection;
  }

  get isOver(): boolean {
    return this.state.get().phase === 'ended';
  }

  get hasFailed(): boolean {
    return this.isOver && !['', 'transferred'].includes(this.state.get().outcome.reason);
  }

  connect(findId: () => Promise<string>): void {
    this.connection.open(async () => {
      if (this.options.emergencyPass) this.fallbackTimer = setTimeout(() => this.fallBack(), emergencySetupMs);
      return this.id = await findId();
    }).catch((e: unknown) => this.handleRoomEnd({ reason: 'error', cause: failureOf(e).problem }));
  }

  setMuted(muted: boolean): void {
    this.update({ muted });
    this.applyAudio();
  }

  setHeld(held: boolean): void {
    if (held === this.state.get().held) return;
    this.update({ held, outcome: { reason: '' } });
    this.applyAudio();
    this.transport.sendCommand({ held });
  }

  /** Makes way for another call. An unanswered outgoing one is canceled, because its callee would answer to a hold tone. */
  holdOrCancel(): void {
    const { isIncoming, emergency } = this.options;
    if (this.state.get().connectedAt || isIncoming || emergency) this.setHeld(true);
    else this.end();
  }

  sendKeys(keys: string): void {
    this.transport.sendCommand({ keys });
  }

  /** Hands the other party to a number, or to the other party of a consultation call. */
  transfer(target: string | TelephoneCall): void {
    this.update({ transferring: true, outcome: { reason: '' } });
    this.transport.sendCommand(typeof target === 'string' ? { transferTo: target } : { joinKey: target.joinKey });
  }

  end(outcome: Outcome = { reason: '' }): void {
    this.cancelFallback();
    this.transport.close();
    const isUnreached = this.options.emergency && !this.state.get().connectedAt && !['', 'transferred'].includes(outcome.reason);
    this.update({ phase: 'ended', outcome: isUnreached ? { ...outcome, cause: 'emergency' } : outcome });
  }

  private handleRoomEnd(outcome: Outcome): void {
    if (this.fallbackTimer !== undefined && outcome.reason) {
      this.fallBack();
      this.connection.close(); // also while the user decides: the room may have an intruder
    } else if (this.hasRoom) this.applyRemoteEnd(outcome);
  }

  private fallBack(): void {
    if (this.options.emergency === 'known') this.openStream();
    else this.update({ offersFallback: true });
  }

  /** The stream does not authenticate the gateway, so the appliance can listen to it. */
  openStream(): void {
    if (this.isOver || !this.hasRoom) return;
    this.cancelFallback();
    const hooks = { ...this.hooks, interrupted: (streamInterrupted: boolean) => this.update({ streamInterrupted }) };
    this.transport = new EmergencyStream(hooks, this.options.emergencyPass ?? '', this.options.party.number ?? '');
    this.connection.close();
    this.update({ offersFallback: false });
    this.applyAudio();
  }

  private cancelFallback(): void {
    clearTimeout(this.fallbackTimer);
    this.fallbackTimer = undefined;
  }

  /** A call that the user has not ended before the answer has failed, even without a reason. */
  private applyRemoteEnd(outcome: Outcome): void {
    this.end(outcome.reason || this.state.get().connectedAt ? outcome : { reason: 'failed' });
  }

  private applyStatus({ state: phase, party, joinKey, ...outcome }: Status): void {
    if (phase === 'ended') return this.applyRemoteEnd(outcome);
    this.joinKey = joinKey;
    const isAnswer = phase === 'connected' && this.state.get().connectedAt === 0;
    if (phase === 'connected' && !isAnswer && party.number !== this.state.get().party.number) this.transferredNumber = party.number ?? '';
    this.update({
      phase, ...(phase === 'connected' && this.hasRoom && { party }), ...(isAnswer && { connectedAt: Date.now() }), ...(outcome.reason && { outcome, transferring: false }),
    });
  }

  private applyAudio(): void {
    const { muted, held } = this.state.get();
    this.transport.setAudio(!muted && !held, !held);
  }

  private update(change: Partial<CallState>): void {
    if (!this.isOver) this.state.set({ ...this.state.get(), ...change });
  }
}
