// One call, kept in step with the appliance (docs/reference/messaging-api.md#calls).

import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode, isTransient } from '../../../lib/messaging/transport';
import type { Messaging } from '../../../lib/schema';

export type CallState = Messaging['CallState'];
export type PartyState = Messaging['CallParty']['state'];

const retryMs = 4000;

/** Bounds a delay that another installation may have chosen. */
export const clampDelay = (ms: number | undefined): number => Math.min(Math.max(Number(ms) || retryMs, 500), 60_000);

export function listParties(state: CallState | null, ...states: PartyState[]): string[] {
  return state?.parties.filter((party) => states.includes(party.state)).map((party) => party.account) ?? [];
}

/**
 * Its requests run one at a time, so the latest response is the latest state. An appliance that is
 * restored from a backup reuses sequence numbers, so another call can replace this one.
 */
export class Call {
  readonly spaceId: string;
  readonly sequence: number;
  /** Null until it is loaded, and if the appliance has no such call. */
  state: CallState | null = null;
  card: Message | null = null;
  /** The start time in the last known state. It distinguishes calls with the same sequence number. */
  started = '';
  /** Whether the last attempt to read the state has failed. */
  failed = false;
  private readonly client: MessagingClient;
  private readonly signal: AbortSignal;
  private queue: Promise<unknown> = Promise.resolve();
  private timer: ReturnType<typeof setTimeout> | undefined;
  private watchers = 0;
  private stale = true;
  private refreshQueued = false;

  constructor(client: MessagingClient, spaceId: string, sequence: number, signal: AbortSignal) {
    this.client = client;
    this.spaceId = spaceId;
    this.sequence = sequence;
    this.signal = signal;
  }

  get space(): Space | undefined {
    return this.client.getSpace(this.spaceId);
  }

  /** Undefined if the user was not rung and has not joined. */
  get ownState(): PartyState | undefined {
    return this.state?.parties.find((party) => party.account === this.client.account)?.state;
  }

  /** Keeps the state current, even if the user is no party, until the returned function is called. */
  watch(): () => void {
    this.watchers++;
    if (this.stale) this.refresh();
    return () => void this.watchers--;
  }

  /** Reads the state again, now or when it is next shown. */
  refresh(): void {
    this.stale = true;
    // A large space rings nobody, and thousands of pages would ask at once.
    const mayBeParty = this.state ? this.ownState : !this.space?.members.isLarge;
    if (this.signal.aborted || this.refreshQueued || (!mayBeParty && this.watchers === 0)) return;
    this.refreshQueued = true;
    this.enqueue(() => {
      this.refreshQueued = false;
      return this.client.services.transport.attempt('GET', this.path);
    }).catch((e: unknown) => {
      this.failed = true;
      if (hasCode(e, 'not_found')) this.state = null;
      if (isTransient(e) && this.client.connected) this.refreshIn(retryMs);
      this.client.services.changed();
    });
  }

  change(action: Messaging['CallChange']['action'], details?: Omit<Messaging['CallChange'], 'action'>): Promise<void> {
    return this.enqueue(() => this.client.services.transport.call('PATCH', this.path, { action, ...details }));
  }

  /** Takes a state from another response, which may be older than the known one. */
  offerState(state: CallState): void {
    if (!this.state || state.started !== this.started) this.adoptState(state);
    else if (state.active || JSON.stringify(state) !== JSON.stringify(this.state)) this.watchOnce();
  }

  async loadCard(): Promise<Message> {
    if (this.card) return this.card;
    if (!this.space) throw new Failure('not_found');
    const card = await this.space.fetchMessage(this.sequence);
    this.client.services.changed();
    return this.card ??= card;
  }

  private get path(): string {
    return `/spaces/${this.spaceId}/calls/${this.sequence}`;
  }

  /** Reads the state again, even if the user is no party. */
  watchOnce(): void {
    this.stale = true;
    this.watch()();
  }

  private enqueue(request: () => Promise<CallState>): Promise<void> {
    const done = this.queue.then(request).then((state) => this.adoptState(state));
    this.queue = done.catch(() => undefined);
    return done;
  }

  private adoptState(state: CallState): void {
    const accounts = [state.caller, ...state.parties.map((party) => party.account)];
    if (accounts.some((account) => typeof account !== 'string') || Number.isNaN(Date.parse(state.started))) throw new Failure('sealed', 'malformed call');
    if (this.started && this.started !== state.started) this.card = null;
    this.started = state.started;
    this.state = state;
    this.stale = this.failed = false;
    clearTimeout(this.timer);
    if (state.active) this.refreshIn(clampDelay(state.validForMs));
    if (this.ownState === 'ringing') this.loadCard().catch(() => this.refreshIn(retryMs));
    this.client.services.changed();
  }

  private refreshIn(ms: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.refresh(), ms);
  }
}
