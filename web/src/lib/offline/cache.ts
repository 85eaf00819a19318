// The offline cache of a messaging client: one record with the spaces and the names, and one with the
// latest messages of each recently active space. The client works the same if the store fails.

import type { MessagingClient } from '../messaging/client';
import type { HistorySource, RecentHistory } from '../messaging/fallback';
import { HistoryCopy, historyPrefix } from './historycopy';
import { dayMs, decodeRecord, encodeRecord, maxHistories, maxMembers, maxOfflineMs, maxPeople } from './records';
import type { IndexRecord, Records } from './records';

export const indexName = 'index';

const saveDelayMs = 300;
const saveDelayPerSpaceMs = 3; // a save takes time in proportion to the spaces
/** A busy conversation is saved in batches. A lost connection or a hidden page saves at once. */
const saveIntervalMs = 3000;
const checkIntervalMs = 60_000;

export class OfflineCache implements HistorySource {
  private readonly records: Records;
  private readonly isAllowed: () => boolean;
  private client: MessagingClient | null = null;
  private copies = new Map<string, HistoryCopy>();
  private queue: Promise<void> = Promise.resolve();
  private timer: ReturnType<typeof setTimeout> | undefined;
  private saved = { index: '', selection: '', spaces: 0 };
  /** A disconnected tab must not replace what another has saved. */
  private hasNews = false;
  private lastSaveAt = -Infinity;
  private isFetching = false;

  /** The cache stays empty while `isAllowed` returns false. */
  constructor(records: Records, isAllowed: () => boolean) {
    this.records = records;
    this.isAllowed = isAllowed;
  }

  get isConnected(): boolean {
    return this.client?.connected === true;
  }

  async readIndex(): Promise<IndexRecord | null> {
    const index = decodeRecord<IndexRecord>(await this.records.read(indexName).catch(() => ''));
    if (index && this.isAllowed() && Math.abs(Date.now() - index.savedAt) < maxOfflineMs) return index;
    await this.erase();
    return null;
  }

  async readHistory(id: string): Promise<RecentHistory | null> {
    const space = this.client?.getSpace(id);
    if (!this.client || !space || !this.isAllowed()) return null;
    if (this.hasNews && !space.offline.isRestored) await this.save();
    return new HistoryCopy(this.client, space, this.records).read().catch(() => null);
  }

  /** Saves the client's state as it changes, until the signal aborts. */
  follow(client: MessagingClient, signal: AbortSignal): void {
    this.client = client;
    this.saved.spaces = client.spaces.length;
    client.on('message', (space, message) => this.copies.get(space.id)?.noteChange(message));
    client.on('change', () => this.scheduleSave());
    const interval = setInterval(() => this.scheduleSave(), checkIntervalMs);
    signal.addEventListener('abort', () => {
      clearInterval(interval);
      this.client = null;
    });
    this.scheduleSave();
  }

  save(): Promise<void> {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.lastSaveAt = performance.now();
    return this.enqueue(async () => {
      const { client, hasNews } = this;
      this.hasNews = false;
      if (!client) return;
      if (!this.isAllowed()) return this.deleteRecords();
      await this.updateHistories(client, hasNews);
      if (hasNews) await this.writeIndex(client);
      void this.fetchHistories();
    });
  }

  /** Deletes the spaces, the names and the messages. Drafts stay. */
  erase(): Promise<void> {
    return this.enqueue(() => this.deleteRecords());
  }

  private enqueue(work: () => Promise<void>): Promise<void> {
    this.queue = this.queue.then(work).catch(() => undefined); // the next save tries again
    return this.queue;
  }

  private scheduleSave(): void {
    this.hasNews ||= this.isConnected;
    if (this.hasNews && !this.isConnected) return void this.save();
    const delayMs = Math.max(saveDelayMs + saveDelayPerSpaceMs * this.saved.spaces, this.lastSaveAt + saveIntervalMs - performance.now());
    this.timer ??= setTimeout(() => void this.save(), delayMs);
  }

  private async deleteRecords(): Promise<void> {
    this.copies.clear();
    this.saved = { index: '', selection: '', spaces: 0 };
    for (const prefix of [indexName, historyPrefix]) {
      for (const name of await this.records.listNames(prefix)) await this.records.write(name, '');
    }
  }

  private async updateHistories(client: MessagingClient, hasNews: boolean): Promise<void> {
    const selected = client.spaces.sort((a, b) => Number(b.favorite) - Number(a.favorite)).slice(0, maxHistories);
    this.copies = new Map(selected.map((space) => {
      const copy = this.copies.get(space.id);
      return [space.id, copy?.space === space ? copy : new HistoryCopy(client, space, this.records)];
    }));
    const selection = JSON.stringify([...this.copies.keys()].sort());
    if (hasNews && selection !== this.saved.selection) {
      for (const name of await this.records.listNames(historyPrefix)) {
        if (!this.copies.has(name.slice(historyPrefix.length))) await this.records.write(name, '');
      }
      this.saved.selection = selection;
    }
    for (const copy of this.copies.values()) await copy.update().catch(() => undefined); // the others may have deletions
  }

  private async writeIndex(client: MessagingClient): Promise<void> {
    const spaces = client.spaces.map((space) => {
      const members = this.copies.has(space.id) && space.info.members <= maxMembers ? space.members.current : null;
      return { ...space.takeSnapshot(client.getVersion(space.id)), members };
    });
    const peers = spaces.flatMap(({ state }) => state.peer ?? []);
    const accounts = new Set([
      client.account, ...peers, ...[...this.copies.values()].flatMap((copy) => copy.accounts),
      ...spaces.flatMap(({ members }) => members?.map(({ account }) => account) ?? []),
    ]);
    const people = [...accounts].slice(0, maxPeople).flatMap((account) => client.directory.get(account) ?? []); // a lookup causes another save
    for (const account of peers) {
      const name = client.directory.getFormerName(account); // it titles the direct space
      if (name) people.push({ account, name, email: '' });
    }
    const savedAt = Math.floor(Date.now() / dayMs) * dayMs;
    const index = encodeRecord({ spaces, people, retentionDays: client.retentionDays, savedAt } satisfies IndexRecord);
    if (index !== this.saved.index) await this.records.write(indexName, index);
    this.saved = { ...this.saved, index, spaces: spaces.length };
  }

  // One at a time, and outside the queue: a request that hangs must not delay a deletion.
  private async fetchHistories(): Promise<void> {
    if (this.isFetching) return;
    this.isFetching = true;
    for (const copy of this.copies.values()) {
      if (this.isConnected && copy.needsFetch) await copy.fetch().then(() => this.scheduleSave(), () => undefined);
    }
    this.isFetching = false;
  }
}
