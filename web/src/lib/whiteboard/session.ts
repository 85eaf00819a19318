// Keeps a replica and the server's entries in step.

import { Failure, failureOf } from '../api';
import { createStore } from '../store';
import type { Channel, Incoming, Position, Restrictions } from './channel';
import { Cursors } from './cursors';
import { History } from './history';
import { LocalCopy } from './localcopy';
import type { CopyOptions } from './localcopy';
import { Outbox } from './outbox';
import { Replica } from './replica';

const writeIntervalMs = 50; // with the cursor's interval, it stays below the request limits
const [minRetryMs, maxRetryMs] = [100, 3000];
const transientCodes = new Set([
  'network', 'interrupted', 'busy', 'rate_limited', 'unavailable', 'internal', 'browser_storage', 'stale_epoch', 'use_dpop_nonce', 'session_gone', 'conflict', 'e2ee_no_key',
]);

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Runs a task one at a time, and repeats it after a transient failure. */
class Task {
  /** The code of the last run's failure. Transient ones are `offline` once they persist. */
  problem = '';
  isStopped = false;
  private isRunning = false;
  private isRequested = false;
  private readonly run: () => Promise<void>;
  private readonly changed: () => void;

  constructor(run: () => Promise<void>, changed: () => void) {
    this.run = run;
    this.changed = changed;
  }

  request(): void {
    this.isRequested = true;
    if (this.isRunning) return;
    this.isRunning = true;
    queueMicrotask(() => void this.runRequested());
  }

  private async runRequested(): Promise<void> {
    for (let failures = 0; this.isRequested && !this.isStopped;) {
      this.isRequested = false;
      const code = await this.run().then(() => '', (e: unknown) => failureOf(e).code);
      failures = code ? failures + 1 : 0;
      this.isRequested ||= transientCodes.has(code);
      this.problem = !transientCodes.has(code) ? code : failures > 2 ? 'offline' : '';
      this.changed();
      if (code) await sleep(Math.min(minRetryMs * 2 ** (failures - 1), maxRetryMs));
    }
    this.isRunning = false;
  }
}

export class BoardSession {
  /** Counts the changes of anything here. */
  readonly store = createStore<number, void>(0, (count) => count + 1);
  readonly replica = new Replica((id, isLocal) => this.noteChange(id, isLocal));
  readonly history = new History(this.replica);
  readonly cursors: Cursors;
  /** The elements whose latest entry is malformed or cannot be decrypted. */
  readonly unreadable = new Set<string>();
  readonly copy: LocalCopy | undefined;
  isLoaded = false;
  restrictions: Restrictions = {};
  private readonly restored: Promise<void> | undefined;
  private readonly channel: Channel;
  private readonly outbox = new Outbox();
  private readonly reader = new Task(() => this.readEntries(), this.store.dispatch);
  private readonly writer = new Task(() => this.writeEntries(), this.store.dispatch);
  private readonly merged = new Set<string>(); // entries that a read need not decrypt again
  private readonly unsubscribe: () => void;
  private readonly poller: ReturnType<typeof setInterval>;
  private position: Position = { log: '', position: 0 };
  private isComparing = false;

  constructor(channel: Channel, copy?: CopyOptions) {
    this.copy = copy && new LocalCopy(copy, this.replica, this.outbox);
    this.restored = this.copy?.restoreElements();
    this.channel = channel;
    this.cursors = new Cursors(channel, this.store.dispatch);
    this.unsubscribe = channel.subscribe({
      refresh: () => this.reader.request(),
      receiveEntries: (entries, transient) => { // the next read repeats an entry that fails here
        void Promise.allSettled(entries.map((entry) => (transient ? this.cursors.receiveCursor(entry) : this.mergeEntry(entry))));
      },
    });
    this.poller = setInterval(() => this.reader.request(), channel.pollIntervalMs);
    this.reader.request();
  }

  get isSaved(): boolean {
    return this.outbox.isEmpty;
  }

  /** An error code, or `offline`. Unsaved changes are kept and sent again. */
  get problem(): string {
    return this.reader.problem || (this.restrictions.needsInspection ? 'needs_inspection' : this.writer.problem);
  }

  close(): void {
    this.reader.isStopped = this.writer.isStopped = true;
    clearInterval(this.poller);
    this.unsubscribe();
  }

  private noteChange(id: string, isLocal: boolean): void {
    this.store.dispatch();
    this.copy?.noteChanged(id);
    if (!isLocal) return;
    this.outbox.noteEdited(id, !this.replica.getFields(id));
    this.writer.request();
  }

  private async mergeEntry({ id, element, isExpiring, open }: Incoming): Promise<void> {
    if (this.merged.has(`${element} ${id}`)) return;
    const [content] = await Promise.all([open(), this.restored]);
    try {
      this.outbox.noteMerged(element, id, this.replica.mergeContent(element, content ?? {}));
      if (isExpiring) this.outbox.resendElement(element); // under the same ID, so that several writers leave one entry
      else this.merged.add(`${element} ${id}`);
      this.unreadable.delete(element);
    } catch {
      this.unreadable.add(element);
      this.store.dispatch();
    }
  }

  private async readEntries(): Promise<void> {
    await this.restored;
    for (let hasMore = true; hasMore && !this.reader.isStopped;) {
      const { log, position, entries, more, ...restrictions } = await this.channel.read(this.position);
      this.restrictions = restrictions;
      if (log !== this.position.log) {
        this.isComparing = true;
        this.merged.clear();
        this.unreadable.clear();
        this.outbox.resendAll();
      }
      await Promise.all(entries.map((entry) => this.mergeEntry(entry)));
      [this.position, hasMore] = [{ log, position }, more];
      if (more) await sleep(writeIntervalMs);
    }
    [this.isLoaded, this.isComparing] = [true, false];
    this.writer.request();
  }

  private async writeEntries(): Promise<void> {
    if (this.outbox.isEmpty || this.isComparing) return;
    const [batch, pause] = [this.outbox.takeBatch(this.replica), sleep(writeIntervalMs)];
    if (batch.length === 0) throw new Failure('element_too_large');
    try {
      await this.channel.write(batch, false);
    } catch (e) {
      if (!transientCodes.has(failureOf(e).code)) for (const entry of batch) this.outbox.noteRefused(entry);
      if (failureOf(e).code === 'forbidden' && !this.writer.problem) this.reader.request(); // for the restrictions
      throw e;
    }
    for (const entry of batch) {
      this.outbox.noteStored(entry);
      this.copy?.noteChanged(entry.element);
      this.merged.add(`${entry.element} ${entry.id}`);
      this.unreadable.delete(entry.element);
    }
    this.writer.request();
    await pause;
  }
}
