// The further reactions of a space's messages: those that a message does not carry (docs/reference/messaging-api.md).

import { decryptEmoji } from './message';
import type { Message } from './message';
import type { Services } from './services';
import { hasCode, retry } from './transport';
import type * as wire from './wire';

/** Bounds the memory of a client that loads them for every message that it reads. */
const maxCopies = 16;

interface Copy {
  /** The latest known state, with only the reactions that it carries. */
  message: Message;
  /** The version of the space up to which `emoji` has all changes. */
  version: number;
  /** The version of the latest known change. */
  wanted: number;
  isLoaded: boolean;
  readonly emoji: Map<string, readonly string[]>; // by account
  /** Loads and events run in turn, so that an event during a load needs no request. */
  queue: Promise<unknown>;
  merged?: { carried: Message['reactions']; all: Message['reactions'] };
}

export class FurtherReactions {
  private readonly services: Services;
  private readonly path: string;
  private readonly resource: string;
  /** By sequence number, the least recently used first. */
  private readonly copies = new Map<number, Copy>();

  constructor(services: Services, path: string, resource: string) {
    this.services = services;
    this.path = path;
    this.resource = resource;
  }

  /** Whether `select` has more than the reactions that the message carries, if there are more. */
  isLoaded({ sequence, reactionsVersion }: Message): boolean {
    return !reactionsVersion || this.copies.get(sequence)?.isLoaded === true;
  }

  /** Returns the known reactions. The result keeps its identity until they change. */
  select(message: Message): Message['reactions'] {
    const copy = message.reactionsVersion ? this.copies.get(message.sequence) : undefined;
    return copy ? mergeReactions(copy, message.reactions) : message.reactions;
  }

  /** Fetches the changes that `select` lacks. Events then keep it up to date. */
  async load(message: Message): Promise<void> {
    if (message.reactionsVersion) await this.enqueue(this.obtainCopy(message));
  }

  /** Returns a message with all its reactions. */
  async complete(message: Message): Promise<Message> {
    if (!message.reactionsVersion) return message;
    const copy = this.obtainCopy(message);
    await this.enqueue(copy).catch(ignoreMissing);
    return { ...message, reactions: mergeReactions(copy, message.reactions) };
  }

  /** Applies an event to a copy, if there is one. Returns the changed message if its previous version is known. */
  async apply(sequence: number, change: wire.ReactionEvent): Promise<Message | undefined> {
    const copy = this.copies.get(sequence);
    if (!copy) return undefined;
    const { version, previous } = change;
    const message = copy.message.version === previous ? { ...copy.message, version, reactionsVersion: version } : undefined;
    if (message) copy.message = message;
    await this.enqueue(copy, change).catch(ignoreMissing);
    return message && { ...message, reactions: mergeReactions(copy, message.reactions) };
  }

  /** Discards the copies of the messages from `first` to `last`. */
  discard(first = 0, last = Infinity): void {
    for (const sequence of this.copies.keys()) if (sequence >= first && sequence <= last) this.copies.delete(sequence);
  }

  private obtainCopy(message: Message): Copy {
    const { sequence, version, reactionsVersion = 0 } = message;
    const copy = this.copies.get(sequence) ?? { message, version: 0, wanted: 0, isLoaded: false, emoji: new Map(), queue: Promise.resolve() };
    if (version > copy.message.version) copy.message = message;
    if (reactionsVersion <= copy.version) copy.version = Math.max(copy.version, version);
    copy.wanted = Math.max(copy.wanted, reactionsVersion);
    this.copies.delete(sequence);
    this.copies.set(sequence, copy);
    const [oldest = 0] = this.copies.keys();
    if (this.copies.size > maxCopies && !this.services.backend.defersReactions) this.copies.delete(oldest);
    return copy;
  }

  private enqueue(copy: Copy, change?: wire.ReactionEvent): Promise<void> {
    const done = copy.queue.then(async () => {
      if (change && change.version > copy.version) {
        copy.wanted = Math.max(copy.wanted, change.version);
        if (change.previous <= copy.version) return this.applyPage(copy, { changes: [change], version: change.version, more: false });
      }
      for (let more = copy.version < copy.wanted; more;) {
        const page = await this.services.transport.call<wire.ReactionChanges>('GET', `${this.path}/messages/${copy.message.sequence}/reactions?after=${copy.version}`);
        more = page.more && page.version > copy.version;
        await this.applyPage(copy, page);
      }
    });
    copy.queue = done.catch(() => undefined);
    return done;
  }

  private async applyPage(copy: Copy, { changes, version, more }: wire.ReactionChanges): Promise<void> {
    const decrypted = await retry(() => Promise.all(changes.map(async ({ sender, content }) => (
      { sender, emoji: content ? await decryptEmoji(this.services.backend.keyring, this.resource, copy.message, { sender, content }) : [] }))));
    for (const { sender, emoji } of decrypted) copy.emoji.set(sender, emoji);
    copy.version = Math.max(copy.version, version);
    copy.isLoaded ||= !more;
    copy.merged = undefined;
    this.services.changed();
  }
}

/** The message has expired. */
function ignoreMissing(error: unknown): void {
  if (!hasCode(error, 'not_found')) throw error;
}

/** What a message carries overrides a further reaction. */
function mergeReactions(copy: Copy, carried: Message['reactions']): Message['reactions'] {
  if (copy.merged?.carried === carried) return copy.merged.all;
  const all = new Map([...carried].map(([emoji, accounts]) => [emoji, [...accounts]]));
  const overridden = new Set([...carried.values()].flat());
  for (const [account, emoji] of copy.emoji) {
    if (overridden.has(account)) continue;
    for (const one of emoji) {
      if (!all.has(one)) all.set(one, []);
      all.get(one)?.push(account);
    }
  }
  copy.merged = { carried, all };
  return all;
}
