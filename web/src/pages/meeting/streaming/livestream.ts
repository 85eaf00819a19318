// The host's side of a live stream (docs/operate/streaming.md). It starts the stream, gives the connector the
// host's order, and starts the stream again when its connector is lost.

import { base64url, utf8 } from '../../../lib/account/bytes';
import { failureOf, post } from '../../../lib/api';
import type { GroupMember } from '../../../lib/e2ee/status';
import type { State } from '../../../lib/meeting/state';
import { passOf } from '../../../lib/settings';

export type Layout = 'grid' | 'speaker';

export interface Destination {
  readonly name: string;
  /** The name with the server's host name. */
  readonly label: string;
  readonly needsKey: boolean;
  /** The server says that a certified connector offers it. */
  readonly certified: boolean;
}

export interface StreamStatus {
  readonly destinations: readonly Destination[];
  readonly stream?: {
    readonly id?: string;
    readonly destination: string;
    readonly state: 'starting' | 'live' | 'failed';
    readonly reason?: 'refused' | 'destination' | 'ended' | 'no_ffmpeg' | 'error';
  };
  /** The destination of a stream that has lost its connector and may still continue. */
  readonly awaited?: string;
}

/** What the user has asked for. */
export interface StreamChoice {
  readonly destination: Destination;
  readonly key: string;
  readonly layout: Layout;
  readonly encrypted: boolean;
}

export interface StreamHooks {
  state(): State;
  sendAsHost<T>(send: (hostToken: string) => Promise<T>): Promise<T>;
  /** Lets the node name one streaming connector for this client to add, or withdraws that. */
  consent(granted: boolean): void;
  /** Encrypts a secret to a certified connector that this client has added; rejects for any other member. */
  seal(participant: string, purpose: string, secret: Uint8Array): Promise<Uint8Array>;
  /** The status or the order has changed. */
  changed(): void;
  /** The user's stream has ended, for any reason. */
  ended(): void;
  /** The user's stream has ended by itself. */
  failed(why: 'uncertified' | 'lost' | 'failed'): void;
}

interface Order extends StreamChoice {
  readonly id: string;
  readonly room: string;
  /** When the stream was last seen in the meeting. */
  seenAt: number;
}

const orderPurpose = 'stream order';
const storageKey = 'sotto.stream';
const checkIntervalMs = 1000;
/** How long a connector may be disconnected, and how long a new one may take to join. */
const absenceMs = 3000;
const joinMs = 20_000;
/** How long a stream may be absent before a new start would surprise the user. */
const giveUpMs = 120_000;
/** How often a host asks whether a running stream reaches its destination, and how long it may not before the host is warned. */
export const watchMs = 5000;

const newId = () => base64url(crypto.getRandomValues(new Uint8Array(12)));

export class LiveStream {
  status: StreamStatus = { destinations: [] };
  private readonly hooks: StreamHooks;
  private order: Order | null = null;
  private timer: ReturnType<typeof setInterval> | undefined;
  private checking = false;
  private restartAt = 0;
  private askedAt = 0;
  private liveId: string | undefined; // of the last stream that has reached its destination
  private hasGivenUp = false; // on a stream that the server still awaits
  private notLiveSince: number | null = null;
  private readonly instructed = new Set<string>(); // the connectors that have the order
  private generation = 0; // of the latest request; older responses do not change the status

  constructor(hooks: StreamHooks) {
    this.hooks = hooks;
  }

  /** Whether the stream of the status has reached its destination before, so that its key was right. */
  get wasLive(): boolean {
    return this.liveId !== undefined && this.liveId === this.status.stream?.id;
  }

  /** The destination that a stream has not reached for some seconds, or ''. */
  get interrupted(): string {
    return this.notLiveSince !== null && Date.now() - this.notLiveSince >= watchMs ? this.awaited : '';
  }

  /** The destination of a stream that should run but is not live, or ''. */
  get awaited(): string {
    const { stream, awaited = '' } = this.status;
    return stream?.state === 'starting' ? stream.destination : stream ? '' : this.order?.destination.name ?? (this.hasGivenUp ? '' : awaited);
  }

  /** Continues to look after the stream that this tab started before it was reloaded. */
  async restore(): Promise<void> {
    try {
      const saved = JSON.parse(sessionStorage.getItem(storageKey) ?? 'null') as Order | null;
      if (this.order || saved?.room !== this.hooks.state().room) return;
      if (Date.now() - saved.seenAt >= giveUpMs) {
        const { stream } = await this.refresh();
        if (this.order || stream?.id !== saved.id || stream.state === 'failed') return;
        saved.seenAt = Date.now();
      }
      this.liveId = saved.id;
      this.setOrder(saved);
    } catch {
      // The stream runs on without a takeover.
    }
  }

  /** Forgets the order when the user has left the meeting. */
  close(): void {
    if (this.order) this.setOrder(null);
  }

  refresh(): Promise<StreamStatus> {
    return this.call('status');
  }

  async start(choice: StreamChoice): Promise<void> {
    const order = { ...choice, id: newId(), room: this.hooks.state().room, seenAt: Date.now() };
    await this.launch(order, false);
    this.setOrder(order);
  }

  async stop(): Promise<void> {
    this.setOrder(null);
    this.hooks.consent(false);
    await this.call('stop');
  }

  private setOrder(order: Order | null): void {
    this.order = order;
    clearInterval(this.timer);
    if (order) this.timer = setInterval(() => void this.check(), checkIntervalMs);
    else this.hooks.ended();
    this.save();
    this.hooks.changed();
  }

  private save(): void {
    try {
      if (this.order) sessionStorage.setItem(storageKey, JSON.stringify(this.order));
      else sessionStorage.removeItem(storageKey);
    } catch {
      // A reload then loses the order.
    }
  }

  private async call(action: 'status' | 'start' | 'order' | 'stop', fields: object = {}): Promise<StreamStatus> {
    const own = ++this.generation;
    this.askedAt = Date.now();
    const status = await this.hooks.sendAsHost((hostToken) => post<StreamStatus>(`/api/v1/stream/${action}`, { hostToken, ...fields }));
    if (own === this.generation) {
      this.status = status;
      if (!status.awaited) this.hasGivenUp = false;
      if (status.stream?.state === 'live') this.liveId = status.stream.id;
      this.notLiveSince = this.awaited ? this.notLiveSince ?? Date.now() : null;
      this.hooks.changed();
    }
    return status;
  }

  private async launch({ id, destination, key, layout, encrypted }: Order, resume: boolean): Promise<void> {
    const fields = encrypted ? { participant: this.hooks.state().me, admission: newId() } : { key, layout };
    const pass = passOf(this.hooks.state().room); // so that the stream ends if this host is removed
    if (encrypted) this.hooks.consent(true);
    this.restartAt = Date.now() + absenceMs;
    await this.call('start', { stream: id, destination: destination.name, resume, ...(pass && { pass }), ...fields }).catch((e: unknown) => {
      this.hooks.consent(false);
      throw e;
    });
    this.restartAt = Date.now() + joinMs;
  }

  private async check(): Promise<void> {
    if (this.checking || !this.order) return;
    this.checking = true;
    await this.supervise(this.order).catch(() => undefined); // the next check repeats it
    this.checking = false;
  }

  private async supervise(order: Order): Promise<void> {
    const s = this.hooks.state();
    if (s.room !== order.room || s.screen !== 'meeting') return this.setOrder(null);
    if (s.link !== 'open') {
      this.restartAt = Math.max(this.restartAt, Date.now() + absenceMs);
      return;
    }
    const member = order.encrypted && s.encryption.members.find((m) => m.connector?.kind === 'streaming' && m.connector.admittedBy === s.me
      && m.connector.destination !== undefined && !this.instructed.has(m.participant));
    if (member) await this.instruct(order, member);
    if (this.order !== order) return;
    const isPresent = isStreamPresent(s);
    if (isPresent && this.status.stream?.id === order.id && this.status.stream.state === 'live' && Date.now() - this.askedAt < watchMs) return this.noteSeen(order);
    const { stream } = await this.refresh();
    if (this.order !== order) return;
    const own = stream?.id === order.id ? stream : undefined;
    if (own?.state === 'failed') return this.end('failed');
    if (stream?.id && !own && stream.state !== 'failed') return this.setOrder(null); // another stream has replaced it
    // The roster of a breakout room does not list the stream.
    if (isPresent || own && s.breakout !== '') return this.noteSeen(order);
    if (Date.now() - order.seenAt > giveUpMs) return this.end('lost');
    if (Date.now() < this.restartAt || s.role !== 'host') return;
    await this.launch(order, true).catch((e: unknown) => {
      if (failureOf(e).code === 'conflict' && this.order === order) this.setOrder(null); // someone has stopped it
    });
  }

  private noteSeen(order: Order): void {
    order.seenAt = Date.now();
    this.restartAt = order.seenAt + absenceMs;
    this.save();
  }

  // The connector streams nothing until it has the order, which only this client's leaf can sign.
  private async instruct(order: Order, { participant, connector }: GroupMember): Promise<void> {
    const { id, destination: { label }, key, layout } = order;
    const secret = utf8(JSON.stringify({ stream: id, label, key, layout }));
    const sealed = connector?.destination === label ? await this.hooks.seal(participant, orderPurpose, secret).catch((e: unknown) => {
      if (failureOf(e).code !== 'connector_uncertified') throw e; // for example, the group is restarting
      return null;
    }) : null;
    if (this.order !== order) return;
    if (sealed) {
      await this.call('order', { order: btoa(String.fromCharCode(...sealed)) });
      this.instructed.add(participant);
    } else if (this.hooks.state().encryption.members.some((m) => m.participant === participant)) {
      this.end('uncertified');
      await this.stop();
    }
  }

  private end(why: Parameters<StreamHooks['failed']>[0]): void {
    this.hasGivenUp = why === 'lost';
    this.setOrder(null);
    this.hooks.failed(why);
  }
}

export const isStreamPresent = ({ people }: State): boolean => people.some((p) => p.destination !== undefined && p.connected);
