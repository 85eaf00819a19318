// Answers a space's requests for history from the offline cache, and checks those answers later.

import type { Message } from './message';
import type { Page } from './timeline';

/** All messages and replies of a space after the sequence number `floor`, in ascending order. */
export interface RecentHistory {
  readonly floor: number;
  readonly expired: number;
  readonly messages: readonly Message[];
}

export interface HistorySource {
  readonly isConnected: boolean;
  /** Returns null if the cache has nothing, or less than the client knows. It never rejects. */
  readHistory(space: string): Promise<RecentHistory | null>;
}

export interface PageQuery { thread: number; before: number; after: number; limit: number }

/** A network that hangs looks connected for up to a minute. */
const patienceMs = 2000;

/** Returns the page that the appliance would, possibly shortened at its start, or undefined if that is unknown. */
export function selectPage({ floor, expired, messages }: RecentHistory, { thread, before, after, limit }: PageQuery): Page | undefined {
  const matching = messages.filter((m) => m.thread === thread && m.sequence > after && (!before || m.sequence < before));
  const isComplete = floor <= Math.max(thread && expired, thread, after); // the root of a thread outlives its expiry
  if (after) return isComplete ? { messages: matching.slice(0, limit), more: matching.length > limit } : undefined;
  return isComplete || matching.length > 0 ? { messages: matching.slice(-limit), more: !isComplete || matching.length > limit } : undefined;
}

export function selectMessage(recent: RecentHistory, sequence: number): Page | undefined {
  const messages = recent.messages.filter((message) => message.sequence === sequence);
  return messages.length > 0 ? { messages, more: false } : undefined;
}

/** Reports whether `current` is the same message as `cached`, in the same or a later state. */
function isSuccessor(cached: Message, current: Message | undefined): boolean {
  const describe = (m: Message): string => JSON.stringify([m.content, m.deleted, m.replies, [...m.reactions]]);
  if (current?.id !== cached.id) return false;
  return current.version > cached.version || (current.version === cached.version && describe(current) === describe(cached));
}

export class Fallback {
  /** The space's state is from the cache, and the appliance has not confirmed it yet. */
  isRestored = false;
  /** Whether any history was requested from the appliance. */
  hasFetched = false;
  /** Increases when a view of the history must start anew. */
  generation = 0;
  private readonly space: string;
  private readonly source: HistorySource | undefined;
  private readonly unverified = new Map<number, Message>();
  private floor = Infinity;

  constructor(space: string, source: HistorySource | undefined) {
    this.space = space;
    this.source = source;
  }

  /** Asks the cache first while disconnected, and otherwise if the appliance is slow. */
  async load(fetchPage: () => Promise<Page>, select: (recent: RecentHistory) => Page | undefined): Promise<Page> {
    if (!this.source) return fetchPage();
    const cached = this.isRestored || !this.source.isConnected ? await this.readPage(select) : undefined;
    if (cached) return cached;
    this.hasFetched = true;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => void this.readPage(select).then((page) => page && resolve(page)), patienceMs);
      void fetchPage().then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }

  /**
   * Compares the answers from the cache with the appliance's messages. Returns those, or null if merging
   * them would not do: after an expiry, a restored backup, or more than a page of new messages.
   */
  async verify(fetchAfter: (sequence: number) => Promise<Page>): Promise<readonly Message[] | null> {
    if (this.floor === Infinity) return [];
    const { messages, more } = await fetchAfter(this.floor);
    const current = new Map(messages.map((message) => [message.sequence, message]));
    const isValid = !more && [...this.unverified.values()].every((cached) => isSuccessor(cached, current.get(cached.sequence)));
    this.unverified.clear();
    this.floor = Infinity;
    return isValid ? messages : null;
  }

  private async readPage(select: (recent: RecentHistory) => Page | undefined): Promise<Page | undefined> {
    const recent = await this.source?.readHistory(this.space);
    const page = recent ? select(recent) : undefined;
    if (recent && page) this.floor = Math.min(this.floor, recent.floor);
    for (const message of page?.messages ?? []) this.unverified.set(message.sequence, message);
    return page;
  }
}
