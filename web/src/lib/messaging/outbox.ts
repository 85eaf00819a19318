// Sends the stored messages of each space one at a time. Tabs share the store and may send at the
// same moment: each submits only a space's oldest entry, and the server stores an ID once.

import { Failure, failureOf } from '../api';
import type { Backend } from './backend';
import type { OutboxEntry } from './outboxstore';
import { isTransient, retryDelayMs } from './transport';

/** Errors of the session rather than of the message. */
const sessionCodes = new Set(['unauthorized', 'identity_changed', 'sealed', 'no_messaging']);

/** Reports whether a message that failed with this error may be accepted later. */
export const shouldResend = (error: unknown): boolean => isTransient(error) || sessionCodes.has(failureOf(error).code);

/** The messages that the appliance has not acknowledged. They survive a reload, but not a sign-out. */
export class Outbox {
  private readonly store: Backend['outbox'];
  private readonly submit: (entry: OutboxEntry) => Promise<unknown>;
  private readonly changed: () => void;
  /** The spaces with an attempt in progress. */
  private readonly sending = new Set<string>();
  private readonly backoffs = new Map<string, { failures: number; timer: ReturnType<typeof setTimeout> | null }>();
  private stored: readonly OutboxEntry[] = [];
  private readonly waiters: (() => void)[] = [];
  private closed = false;

  /** @internal */
  constructor(store: Backend['outbox'], submit: (entry: OutboxEntry) => Promise<unknown>, changed: () => void) {
    this.store = store;
    this.submit = submit;
    this.changed = changed;
  }

  /** The waiting and the refused messages, oldest first. */
  get entries(): readonly OutboxEntry[] {
    return this.stored;
  }

  /**
   * Resolves when the appliance has stored all `entries`, also after an outage. Rejects with the error
   * code of a refused entry once no other is waiting, or with `interrupted` if the client closes first.
   */
  async drain(): Promise<void> {
    while (this.stored.some(({ error }) => !error)) {
      if (this.closed) throw new Failure('interrupted', 'the client has closed with unsent messages');
      await new Promise<void>((resolve) => this.waiters.push(resolve));
    }
    if (this.stored[0]) throw new Failure(this.stored[0].error);
  }

  /** Sends a refused message again. */
  async retry(id: string): Promise<void> {
    this.adopt(await this.store.setError(id, ''));
  }

  /** Removes a message. One that is being sent may still arrive. */
  async discard(id: string): Promise<void> {
    this.adopt(await this.store.remove(id));
  }

  /** @internal */
  async add(entry: OutboxEntry): Promise<void> {
    this.adopt(await this.store.add(entry));
  }

  /** @internal Reads the store and sends at once. */
  async flush(): Promise<void> {
    this.cancelBackoffs();
    this.adopt(await this.store.list());
  }

  /** @internal */
  close(): void {
    this.closed = true;
    this.cancelBackoffs();
    this.wakeWaiters();
  }

  private wakeWaiters(): void {
    for (const wake of this.waiters.splice(0)) wake();
  }

  private cancelBackoffs(): void {
    for (const { timer } of this.backoffs.values()) clearTimeout(timer ?? undefined);
    this.backoffs.clear();
  }

  private adopt(entries: readonly OutboxEntry[]): void {
    this.stored = entries;
    this.changed();
    this.wakeWaiters();
    this.sendOldest();
  }

  private sendOldest(): void {
    for (const entry of this.stored) {
      if (!this.closed && !entry.error && !this.sending.has(entry.space) && !this.backoffs.get(entry.space)?.timer) void this.send(entry);
    }
  }

  private async send(entry: OutboxEntry): Promise<void> {
    const { id, space } = entry;
    this.sending.add(space);
    let entries: readonly OutboxEntry[] | null = null;
    try {
      entries = await this.submit(entry).then(() => this.store.remove(id), (e: unknown) => {
        if (shouldResend(e)) throw e;
        return this.store.setError(id, failureOf(e).code, failureOf(e).cause?.replaceAll('-', '_'), failureOf(e).subject);
      });
      this.backoffs.delete(space);
    } catch {
      this.backOff(space);
    }
    this.sending.delete(space);
    if (entries) this.adopt(entries);
  }

  private backOff(space: string): void {
    if (this.closed) return;
    const backoff = this.backoffs.get(space) ?? { failures: 0, timer: null };
    this.backoffs.set(space, backoff);
    backoff.timer = setTimeout(() => {
      backoff.timer = null;
      // Another tab may have sent or discarded the entry meanwhile.
      this.store.list().then((entries) => this.adopt(entries), () => this.backOff(space));
    }, retryDelayMs(backoff.failures++));
  }
}
