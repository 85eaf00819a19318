// The loaded part of a space's history, or of one thread.

import type { Message } from './message';

/** A page of messages in ascending order. */
export interface Page {
  /** The messages. */
  readonly messages: readonly Message[];
  /** Whether more messages exist beyond the page. */
  readonly more: boolean;
}

/** @internal Counts the messages of an ascending list that precede a sequence number. */
export function countBefore(messages: readonly Message[], sequence: number): number {
  let low = 0;
  for (let high = messages.length; low < high;) {
    const middle = (low + high) >> 1;
    if (messages[middle]!.sequence < sequence) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The latest messages of a space or a thread, without gaps. The client keeps them up to date. */
export class Timeline {
  private readonly fetchPage: (before: number) => Promise<Page>;
  private readonly changed: () => void;
  /** In ascending order. */
  private known: Message[] = [];
  /** All messages from this sequence number on are loaded. */
  private floor = Infinity;
  private expired = 0;
  private reloads = 0;
  private sorted: readonly Message[] | null = null;
  private loading: Promise<void> | null = null;

  /** @internal */
  constructor(fetchPage: (before: number) => Promise<Page>, changed: () => void) {
    this.fetchPage = fetchPage;
    this.changed = changed;
  }

  /** The messages in ascending order. */
  get messages(): readonly Message[] {
    this.sorted ??= this.listKnown(this.floor);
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
    const message = this.known[countBefore(this.known, sequence)];
    return message?.sequence === sequence ? message : undefined;
  }

  /** @internal Returns the messages that `find` knows, in ascending order and possibly with gaps. */
  listKnown(first = 0, last = Infinity): Message[] {
    return this.known.slice(countBefore(this.known, first), countBefore(this.known, last + 1));
  }

  /** @internal Keeps the state with the highest version. */
  merge(message: Message): void {
    if (message.sequence <= this.expired && !message.deleted) return; // from a response that the expiry overtook
    const current = this.find(message.sequence);
    if ((current?.version ?? 0) >= message.version) return;
    this.known.splice(countBefore(this.known, message.sequence), current ? 1 : 0, message);
    this.sorted = null;
  }

  /** @internal Discards the messages up to a sequence number, and returns those that had replies. */
  expire(through: number): Message[] {
    this.expired = Math.max(this.expired, through);
    const discarded = this.known.splice(0, countBefore(this.known, through + 1));
    this.sorted = null;
    return discarded.filter((m) => m.replies > 0);
  }

  /** @internal Discards all messages, and loads the latest page. */
  reload(): void {
    this.reloads++;
    this.known = [];
    this.floor = Infinity;
    this.expired = 0;
    this.sorted = null;
    this.loadOlder().catch(() => undefined); // the next call loads it
  }

  private async loadPage(): Promise<void> {
    const { reloads } = this;
    const { messages, more } = await this.fetchPage(this.loaded ? this.floor : 0);
    if (reloads !== this.reloads) return this.loadPage(); // the page preceded messages that were discarded meanwhile
    for (const message of messages) this.merge(message);
    this.floor = more ? messages[0]?.sequence ?? 0 : 0;
    this.sorted = null;
    this.changed();
  }
}
