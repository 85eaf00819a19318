// The account's read state in the threads of one space. Thread 0 has the messages that are not replies.

import type { Services } from './services';
import { hasCode, isTransient } from './transport';
import { computeUnread, mergeMarks, predictState, readSummary } from './unread';
import type { Arrival, Mark } from './unread';
import { includesAccount } from './wire';
import type * as wire from './wire';

const syncIntervalMs = 300;
const retryMs = 30_000;
/** The event of a mark that takes longer counts as lost. */
const eventTimeoutMs = 2000;

const readLatest = ({ sequence, updated }: wire.Space): Mark['latest'] => ({ sequence, createdAt: Date.parse(updated) });

/** Marks apply at once. After a failure or a reload they are sent again later, or with the next state of the space. */
export class Reads {
  /** The threads that a device has marked as unread. A view that is already open must leave them so. */
  readonly held = new Set<number>();
  private readonly services: Services;
  private readonly path: string;
  private readonly arrivals = new Map<number, Arrival>();
  /** The threads that a message after `state` has made the account follow, with its version. */
  private readonly joinedThreads = new Map<number, number>();
  private readonly marks: Map<number, Mark>;
  /** The marks that have waited so long that the appliance may have been restored from a backup. */
  private unverified: Map<number, Mark>;
  private latest: Mark['latest'];
  private state: wire.Space;
  private computed: wire.Unread | null = null;
  private queue: Promise<unknown> = Promise.resolve();
  private retryTimer: ReturnType<typeof setTimeout> | undefined;
  /** When each mark was sent whose `read` event is still due. */
  private awaitedEvents: number[] = [];
  private isSyncQueued = false;
  private needsFetch = false;
  private hasFetched = false;

  constructor(services: Services, state: wire.Space) {
    this.services = services;
    this.state = state;
    this.path = `/spaces/${state.id}`;
    this.latest = readLatest(state);
    this.marks = new Map(services.backend.marks?.get(state.id));
    this.unverified = new Map(this.marks);
  }

  /** The unread threads and mentions, the latest first. */
  get snapshot(): wire.Unread {
    this.computed ??= computeUnread(this.state, this.arrivals.values(), this.marks);
    return this.computed;
  }

  /** False if the account follows all threads, as in a direct space. */
  get canFollow(): boolean {
    return this.state.unread?.followed !== undefined;
  }

  isFollowing(thread: number): boolean {
    return thread === 0 || this.joinedThreads.has(thread) || (this.state.unread?.followed?.includes(thread) ?? true);
  }

  setFollowing(thread: number, follow: boolean): Promise<void> {
    return this.enqueueWrite(() => this.services.transport.call('PATCH', `${this.path}/settings/read`, { thread, follow }));
  }

  /** Returns the unread threads that the account follows, or that have an unread mention of it. */
  listRelevantThreads(): wire.UnreadThread[] {
    return this.snapshot.threads.filter(({ thread }) => this.isFollowing(thread) || this.hasMention(thread));
  }

  findThread(thread: number): wire.UnreadThread | undefined {
    return this.snapshot.threads.find((entry) => entry.thread === thread);
  }

  /** Returns the sequence number after which other members' messages in a thread are unread. */
  getPosition(thread: number): number {
    const entry = this.findThread(thread);
    return entry ? entry.first - 1 : [...this.arrivals.keys()].reduce((a, b) => Math.max(a, b), this.state.sequence);
  }

  /** Counts in one thread, or in all relevant ones. A result above 99 is a lower bound. */
  countUnread(thread?: number): number {
    return thread === undefined ? this.listRelevantThreads().reduce((sum, { count }) => sum + count, 0) : this.findThread(thread)?.count ?? 0;
  }

  hasMention(thread?: number): boolean {
    return this.snapshot.mentions.some((entry) => entry.thread === (thread ?? entry.thread));
  }

  /** Marks a thread as read up to a sequence number, and single mentions beyond it. */
  markRead(thread: number, read: number, mentions: readonly number[] = []): void {
    this.marks.set(thread, mergeMarks(this.marks.get(thread), { read, mentions, latest: this.latest }));
    this.saveMarks();
    this.invalidate();
    this.enqueueSync();
  }

  /** Marks a message and the later ones of its thread as unread. */
  markUnread(thread: number, sequence: number): Promise<void> {
    this.held.add(thread);
    return this.enqueueWrite(() => this.services.transport.call('PATCH', `${this.path}/settings/read`, { thread, unread: sequence }));
  }

  async markAllRead(): Promise<void> {
    const { threads } = this.snapshot;
    if (this.services.backend.cache?.isConnected === false) for (const { thread, last } of threads) this.markRead(thread, last);
    else await this.enqueueWrite(() => this.services.transport.call('PATCH', `${this.path}/settings`, { read: threads[0]?.last ?? 0 }));
    this.held.clear();
  }

  /** Sends the marks and fetches the state. */
  scheduleSync(): void {
    this.needsFetch = true;
    this.enqueueSync();
  }

  /** Takes a `read` event of the account, and reports whether it is news. Each own mark causes one that is not. */
  noteEvent(): boolean {
    this.awaitedEvents = this.awaitedEvents.filter((sentAt) => Date.now() - sentAt < eventTimeoutMs);
    if (this.awaitedEvents.shift()) return false;
    this.scheduleSync();
    return true;
  }

  private enqueueSync(): void {
    if (this.isSyncQueued || !this.services.backend.tracksThreads) return;
    this.isSyncQueued = true;
    this.queue = this.queue.then(async () => {
      this.isSyncQueued = false;
      if (!this.needsFetch && this.marks.size === 0) return; // the last fetch began after the call
      clearTimeout(this.retryTimer);
      await this.synchronize().catch((e: unknown) => {
        this.needsFetch = true;
        this.unverified = new Map([...this.marks, ...this.unverified]);
        if (isTransient(e)) this.retryTimer = setTimeout(() => this.scheduleSync(), retryMs);
      });
      await new Promise((resolve) => setTimeout(resolve, syncIntervalMs));
    });
  }

  noteMessage({ sequence, version, thread = 0, replies, kind, sender, accounts, revision, created, deletedBy }: wire.Message): void {
    const { account } = this.services.backend;
    if (!this.services.backend.tracksThreads) return;
    if (sequence > this.latest.sequence) this.latest = { sequence, createdAt: Date.parse(created) };
    if (sender === account && (thread > 0 || replies === 1)) this.joinThread(thread || sequence, version);
    if (version <= (this.arrivals.get(sequence)?.version ?? this.state.version) || sender === account) return;
    const mention = kind === 'text' && includesAccount(accounts ?? [], account);
    if (deletedBy && this.findThread(thread)) this.scheduleSync(); // the appliance's summary may count it
    this.arrivals.set(sequence, { sequence, version, thread, mention, deleted: Boolean(deletedBy) || kind !== 'text' });
    if (mention && revision && sequence <= this.state.sequence && this.findThread(thread)) this.scheduleSync(); // an edit may have added it
    this.invalidate();
  }

  /** Takes a state that was fetched elsewhere. One that differs may predate an own write, so it is fetched again. */
  noteState(state: wire.Space): void {
    if (state.sequence === this.latest.sequence) this.latest = readLatest(state); // it may be another message than in the cache
    if (!this.hasFetched && state.version >= this.state.version) this.adoptState(state);
    const differs = this.hasFetched && JSON.stringify(readSummary(state)) !== JSON.stringify(readSummary(this.state));
    if (differs || this.marks.size > 0 || (this.hasFetched && this.arrivals.size > 0)) this.scheduleSync();
  }

  /** Discards all that is known beyond an earlier state. Marks stay if their messages still exist. */
  rewind(state: wire.Space): void {
    this.arrivals.clear();
    this.joinedThreads.clear();
    this.unverified = new Map([...this.marks, ...this.unverified]);
    this.latest = readLatest(state);
    this.adoptState(state);
    if (this.marks.size > 0) this.scheduleSync();
  }

  /** Predicts what the appliance does at an own reply, and at the first reply to an own message. The next state decides. */
  private joinThread(thread: number, version: number): void {
    if (version <= this.state.version || this.isFollowing(thread)) return;
    this.joinedThreads.set(thread, version);
    this.scheduleSync();
  }

  private enqueueWrite(write: () => Promise<void>): Promise<void> {
    const done = this.queue.then(() => this.synchronize(write));
    this.queue = done.catch(() => undefined);
    return done;
  }

  private async synchronize(write?: () => Promise<void>): Promise<void> {
    await this.dropLostMarks();
    const sent = [...this.marks];
    for (const [thread, mark] of sent) await this.sendMark(thread, mark);
    await write?.();
    const predicted = write || this.needsFetch ? null : predictState(this.state, [...this.arrivals.values()], new Map(sent));
    this.needsFetch = false;
    const state = predicted ?? await this.services.transport.call<wire.Space>('GET', this.path);
    for (const [thread, mark] of sent) if (this.marks.get(thread) === mark) this.marks.delete(thread);
    this.saveMarks();
    this.holdRewoundThreads(state);
    this.hasFetched = true;
    this.adoptState(state);
  }

  /** A mark of messages that the appliance has lost would hide the new ones with the same sequence numbers. */
  private async dropLostMarks(): Promise<void> {
    for (const [thread, { latest }] of this.unverified) {
      const message = await this.services.transport.call<wire.Message>('GET', `${this.path}/messages/${latest.sequence}`).catch((e: unknown) => {
        if (!hasCode(e, 'not_found')) throw e;
      });
      if (!message || Date.parse(message.created) > latest.createdAt) this.marks.delete(thread);
      this.unverified.delete(thread);
    }
  }

  private saveMarks(): void {
    this.services.backend.marks?.set(this.state.id, this.marks);
  }

  private async sendMark(thread: number, { read, mentions }: Mark): Promise<void> {
    this.awaitedEvents.push(Date.now());
    await this.services.transport.call('PATCH', `${this.path}/settings/read`, { thread, read, mentions }).catch((e: unknown) => {
      this.awaitedEvents = [];
      this.needsFetch = true;
      if (!hasCode(e, 'not_found')) throw e; // the thread has expired
    });
  }

  private holdRewoundThreads({ unread }: wire.Space): void {
    const before = this.state.unread?.threads;
    if (!before || !unread) return;
    for (const { thread, first } of unread.threads) {
      if (first < (before.find((entry) => entry.thread === thread)?.first ?? this.state.sequence + 1)) this.held.add(thread);
    }
  }

  private adoptState(state: wire.Space): void {
    const before = this.computed && JSON.stringify([this.computed, this.joinedThreads.size]);
    this.state = state;
    if (state.sequence > this.latest.sequence) this.latest = readLatest(state);
    for (const { sequence, version } of this.arrivals.values()) if (version <= state.version) this.arrivals.delete(sequence);
    for (const [thread, version] of this.joinedThreads) if (version <= state.version) this.joinedThreads.delete(thread);
    this.computed = null;
    if (!before || before !== JSON.stringify([this.snapshot, this.joinedThreads.size])) this.services.changed();
  }

  private invalidate(): void {
    this.computed = null;
    this.services.changed();
  }
}
