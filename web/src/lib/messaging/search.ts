// Searches messages through the search service or, without consent, among those that are loaded.

import { Failure } from '../api';
import { compileQuery } from './localquery';
import type { Message } from './message';
import type { ServiceChannel } from './servicechannel';
import type { Space } from './space';
import { loadUnopenedThreads } from './threadloading';
import { hasCode } from './transport';
import type * as wire from './wire';

const maxQueryBytes = 1024;
const maxHits = 50;

/** Selects the messages that have all words and quoted phrases of `text`. */
export interface SearchQuery {
  /** At most 1024 bytes and 32 words. `AND` is implied, `OR` separates alternatives, and `-word` excludes messages. */
  readonly text: string;
  /** The ID of a space. By default, all spaces that the account belongs to now. */
  readonly space?: string;
  /** The sender's account. */
  readonly sender?: string;
  /** @internal Selects the mail whose From field has these words. With `sender`, either may match. */
  readonly mailFrom?: string;
  /** Only earlier messages match: a time, or the `next` of the previous page. */
  readonly before?: Date | string;
  /** 1 to 50. The default is 20. */
  readonly limit?: number;
  /** @internal For words of `text`, the mentions and emoji that they also match. */
  readonly aliases?: Readonly<Record<string, readonly string[]>>;
}

/** A message that matches a query. */
export interface SearchHit {
  /** The space of the message. */
  readonly space: Space;
  /** The message. */
  readonly message: Message;
  /** The matching words of its text and file names, for {@link locateMatches}. */
  readonly matches: readonly string[];
}

/** A page of hits. */
export interface SearchResults {
  /** Newest first. */
  readonly hits: readonly SearchHit[];
  /** The `before` of the next page, or empty if there is none. */
  readonly next: string;
  /** Whether the query reached the service's work limit, so that matches may be missing. */
  readonly incomplete: boolean;
  /** Set if a searched space has messages that are not indexed yet. */
  readonly indexing?: boolean;
  /**
   * `loaded`: only the messages in this client's timelines were searched, without inflected forms, because
   * the organization has not enabled search or another organization hosts the selected space.
   * `all`: the index was searched, which covers the spaces that the own organization hosts.
   */
  readonly scope: 'all' | 'loaded';
}

interface Output { hits: { space: string; message: wire.Message; matches: string[] | null }[] | null; next?: string; incomplete?: boolean; indexing?: boolean }

/** `spaces` are those of the account. */
export async function searchMessages(channel: ServiceChannel, spaces: readonly Space[], query: SearchQuery): Promise<SearchResults> {
  const { text, limit = 20 } = query;
  if (new TextEncoder().encode(text).length > maxQueryBytes) throw new Failure('too_large', `a query has at most ${maxQueryBytes} bytes`);
  if (!Number.isInteger(limit) || limit < 1 || limit > maxHits) throw new Failure('bad_request', `limit must be 1 to ${maxHits}`);
  if (query.before && Number.isNaN(new Date(query.before).getTime())) throw new Failure('bad_request', 'before is not a valid time');
  if (spaces.some(({ id, info }) => id === query.space && info.host)) return searchLoaded(spaces, query, limit);
  try {
    // Asking first avoids a KMS resource for a channel that no service would read.
    if ((await channel.list()).includes('search')) return await searchIndex(channel, spaces, { ...query, limit });
  } catch (e) {
    if (!hasCode(e, 'no_consent')) throw e;
  }
  return searchLoaded(spaces, query, limit);
}

async function searchIndex(channel: ServiceChannel, spaces: readonly Space[], { text, space, sender, mailFrom, before, limit, aliases }: SearchQuery): Promise<SearchResults> {
  const output = await channel.call<Output>('search', 'query', { text, space, sender, mailFrom, before: before || undefined, limit, aliases });
  const hits = await Promise.all((output.hits ?? []).map(async (hit): Promise<SearchHit[]> => {
    const found = spaces.find(({ id }) => id === hit.space);
    if (!found) return [];
    return (await found.absorb([hit.message])).map((message) => ({ space: found, message, matches: hit.matches ?? [] }));
  }));
  return { hits: hits.flat(), next: output.next ?? '', incomplete: output.incomplete ?? false, scope: 'all', ...(output.indexing && { indexing: true }) };
}

function compileSenderFilter({ sender, mailFrom }: SearchQuery): (message: Message) => boolean {
  if (!mailFrom) return (message) => !sender || message.sender === sender;
  const findInAuthor = compileQuery(mailFrom);
  return ({ sender: account, webhook }) => account === sender || (webhook?.mail === true && findInAuthor(webhook.username ?? '') !== null);
}

async function searchLoaded(spaces: readonly Space[], query: SearchQuery, limit: number): Promise<SearchResults> {
  const before = query.before ? new Date(query.before).getTime() : Infinity;
  const findMatches = compileQuery(query.text);
  const matchesSender = compileSenderFilter(query);
  const hits: SearchHit[] = [];
  const selected = spaces.filter(({ id }) => !query.space || id === query.space);
  await loadUnopenedThreads(selected);
  for (const space of selected) {
    for (const message of space.listLoaded()) {
      const { content, created, webhook } = message;
      if (!content || created.getTime() >= before || !matchesSender(message)) continue;
      const names = (content.files ?? []).map(({ name }) => name);
      const aliased = Object.entries(query.aliases ?? {}).filter(([, aliases]) => aliases.some((alias) => content.text.includes(alias.replace(/\ufe0f$/, ''))));
      const matches = findMatches([content.text, ...names, webhook?.name, webhook?.username, ...aliased.map(([word]) => word)].join('\n'));
      const emoji = aliased.flatMap(([, aliases]) => aliases.filter((alias) => !alias.startsWith('<@')).map((alias) => alias.replace(/\ufe0f$/, '')));
      if (matches) hits.push({ space, message, matches: [...matches, ...emoji] });
    }
  }
  hits.sort((a, b) => b.message.created.getTime() - a.message.created.getTime() || b.message.sequence - a.message.sequence);
  // A page ends with all hits of its last millisecond, which the next page excludes.
  const last = hits[limit - 1]?.message.created;
  const page = last ? hits.filter(({ message }) => message.created >= last) : hits;
  return { hits: page, next: last && page.length < hits.length ? last.toJSON() : '', incomplete: false, scope: 'loaded' };
}
