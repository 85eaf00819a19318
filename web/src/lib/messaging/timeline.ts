// The loaded part of a space's history, or of one thread.

import type { Message } from './message';

/** A page of messages in ascending order. */
export interface Page {
  /** The messages. */
  readonly messages: readonly Message[];
  /** Whether more messages exist beyond the page. */
  readonly more: boolean;
}

/** The latest messages of a space or a thread, without gaps. The client keeps them up to date. */
export class Timeline {
  private readonly fetchPage: (before: number) => Promise<Page>;
  private readonly changed: () => void;
  private readonly bySequence = new Map<number, Message>();
  /** All messages from this sequence number on are loaded. */
  private floor = Infinity;
  private expired = 0;
  private sorted: readonly Message[] | null = null;
  private loading: Promise<void> | null = null;

  /** @internal */
  constructor(fetchPage: (before: number) => Promise<Page>, changed: () => void) {
    this.fetchPage = fetchPage;
    this.changed = changed;
  }

  /** The messages in ascending order. */
  get messages(): readonly Message[] {
    this.sorted ??= this.listKnown().filter((m) => m.sequence >= this.floor);
    return this.sorted;
  }

  /** Whether the first page has been loaded. */
  get loaded(): boolean {
    return this.floor !== Infinity;
  }

  /** Whether `loadOlder` can load more. */
  get more(): boolean {
    return this.floor > 0;
  }

  /** Loads the latest page, and with each further call the page before. */
  loadOlder(): Promise<void> {
    if (!this.more) return Promise.resolve();
    this.loading ??= this.loadPage().finally(() => { this.loading = null; });
    return this.loading;
  }

  /** Returns a message that has been loaded or has changed, even if it precedes `messages`. */
  find(sequence: number): Message | undefined {
    return this.bySequence.get(sequence);
  }

  /** @internal Returns all messages that `find` knows, in ascending order and possibly with gaps. */
  listKnown(): Message[] {
    return [...this.bySequence.values()].sort((a, b) => a.sequence - b.sequence);
  }

  /** @internal Keeps the state with the highest version. */
  merge(message: Message): void {
    if (message.sequence <= this.expired && !message.deleted) return; // from a response that the expiry overtook
    if ((this.bySequence.get(message.sequence)?.version ?? 0) >= message.version) return;
    this.bySequence.set(message.sequence, message);
    this.sorted = null;
  }

  /** @internal Discards the messages up to a sequence number, and returns those that had replies. */
  expire(through: number): Message[] {
    this.expired = Math.max(this.expired, through);
    const discarded = [...this.bySequence.values()].filter((m) => m.sequence <= through);
    for (const { sequence } of discarded) this.bySequence.delete(sequence);
    this.sorted = null;
    return discarded.filter((m) => m.replies > 0);
  }

  /** @internal Discards all messages, and loads the latest page. */
  reload(): void {
    this.bySequence.clear();
    this.floor = Infinity;
    this.expired = 0;
    this.sorted = null;
    this.loadOlder().catch(() => undefined); // the next call loads it
  }

  private async loadPage(): Promise<void> {
    const { messages, more } = await this.fetchPage(this.loaded ? this.floor : 0);
    for (const message of messages) this.merge(message);
    this.floor = more ? messages[0]?.sequence ?? 0 : 0;
    this.sorted = null;
    this.changed();
  }
}
