// Keeps the cached history of one space equal to the appliance's. Every tab does so: each write is a
// whole, stamped state, so a tab can tell whether another has done the work.

import type { MessagingClient } from '../messaging/client';
import type { Message } from '../messaging/message';
import type { Space } from '../messaging/space';
import { dayMs, decodeHistory, encodeHistory, isSameStamp, listAccounts, maxMessages, mergeChanges, trimHistory } from './records';
import type { HistoryRecord, Records, Stamp } from './records';

export const historyPrefix = 'history/';

const refetchDelayMs = 30_000;

export class HistoryCopy {
  readonly space: Space;
  readonly name: string;
  /** The accounts that the stored messages name. */
  accounts: readonly string[] = [];
  private readonly client: MessagingClient;
  private readonly records: Records;
  /** The state at the last update. `changes` has all that the client has reported since. */
  private base: ReturnType<HistoryCopy['readState']> | null = null;
  private changes: Message[] = [];
  private fetched: HistoryRecord | null = null;
  private nextFetchAt = 0;

  constructor(client: MessagingClient, space: Space, records: Records) {
    this.client = client;
    this.space = space;
    this.records = records;
    this.name = historyPrefix + space.id;
  }

  get needsFetch(): boolean {
    return Date.now() >= this.nextFetchAt && this.base?.isRestored === false && !this.space.info.unreachable;
  }

  noteChange(message: Message): void {
    this.changes.push(message);
  }

  /** Returns the record, unless the client knows it to be outdated. */
  async read(): Promise<HistoryRecord | null> {
    const record = decodeHistory(await this.records.read(this.name));
    const { stamp, isRestored, generation, retentionDays } = this.readState();
    if (!record) return null;
    const mayBeAhead = isRestored || (!this.client.connected && generation === 0); // another tab wrote it, unless the space was rewound
    const isUsable = isSameStamp(record, stamp) || (mayBeAhead && record.version > stamp.version);
    return isUsable ? trimHistory(record, retentionDays) : null;
  }

  /** Applies the reported changes to the record, or deletes it if they do not suffice. It makes no request. */
  async update(): Promise<void> {
    const { base, changes, fetched } = this;
    const state = this.readState();
    if (!fetched && JSON.stringify(base) === JSON.stringify(state)) return;
    [this.base, this.changes, this.fetched] = [null, [], null];
    const stored = fetched ? null : decodeHistory(await this.records.read(this.name));
    let record = fetched ?? stored;
    if (record && !state.isRestored && !isSameStamp(record, state.stamp)) {
      const isContinuous = base?.isRestored === false && base.generation === state.generation && record.version >= base.stamp.version;
      if (!isContinuous || record.expired < state.stamp.expired) record = null;
      else if (record.version <= state.stamp.version) record = { ...mergeChanges(record, changes), ...state.stamp };
    }
    record &&= trimHistory(record, state.retentionDays);
    if (record !== stored) await this.records.write(this.name, record ? encodeHistory(record) : '');
    this.base = state;
    this.accounts = record ? listAccounts(record) : [];
    this.nextFetchAt = !record ? 0 : record.messages.some(({ unreadable }) => unreadable) ? record.fetchedAt + dayMs : Infinity; // a missing key may return
  }

  /** Fetches the latest messages, for the next update to store. */
  async fetch(): Promise<void> {
    this.nextFetchAt = Date.now() + refetchDelayMs;
    const { stamp, generation } = this.readState();
    const { sequence } = this.space.info;
    const floor = Math.max(0, sequence - maxMessages);
    const messages: Message[] = [];
    for (let more = sequence > 0; more;) {
      const page = await this.space.fetchAfter(messages.at(-1)?.sequence ?? floor);
      messages.push(...page.messages);
      more = page.more && (page.messages.at(-1)?.sequence ?? sequence) < sequence && messages.length < maxMessages;
    }
    if (generation === this.space.offline.generation) this.fetched = { ...stamp, floor, messages, fetchedAt: Date.now() };
  }

  private readState(): { stamp: Stamp; isRestored: boolean; generation: number; retentionDays: number; hour: number } {
    const { id, retention, info: { expired, updated, host }, offline: { isRestored, generation } } = this.space;
    return {
      stamp: { version: this.client.getVersion(id), expired, updatedAt: updated.getTime() }, isRestored, generation,
      retentionDays: retention?.days ?? (host ? 0 : this.client.retentionDays),
      hour: new Date().getUTCHours(), // messages also expire in an open page
    };
  }
}
