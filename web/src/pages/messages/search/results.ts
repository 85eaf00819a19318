import { useLayoutEffect, useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import type { Failure } from '../../../lib/api';
import type { Message } from '../../../lib/messaging/message';
import type { SearchQuery, SearchResults } from '../../../lib/messaging/search';
import type { Space } from '../../../lib/messaging/space';
import { useMessaging } from '../context';
import { findAliases } from './aliases';
import { applyOperators, createUnknownNameFailure } from './operators';

const firstRepeatMs = 1000;
const maxRepeatMs = 30_000;

/** Results with the ID of the one space that was searched, if any. */
type Page = SearchResults & Pick<SearchQuery, 'space'>;

export interface SearchState {
  readonly query: SearchQuery | null;
  readonly results: Page | null;
  readonly loading: boolean;
  readonly error: Failure | null;
  /** Whether the user has asked for more than the first page. */
  readonly extended?: boolean;
}

export interface MessageSearch extends SearchState {
  /** Replaces the query. A response to the previous one is ignored. */
  setQuery(query: SearchQuery): void;
  /** Loads the next page, or repeats a failed request. */
  loadMore(): void;
}

function createState(query: SearchQuery): SearchState {
  const text = query.text.trim();
  return { query: text ? { ...query, text } : null, results: null, loading: text !== '', error: null };
}

function appendPage(previous: Page | null, page: Page): Page {
  if (!previous) return page;
  return { ...page, hits: [...previous.hits, ...page.hits], incomplete: page.incomplete || previous.incomplete, indexing: page.indexing || previous.indexing };
}

function replaceMessage(state: SearchState, space: Space, message: Message): SearchState {
  const { results } = state;
  const changed = results?.hits.find((hit) => hit.space.id === space.id && hit.message.sequence === message.sequence);
  return results && changed ? { ...state, results: { ...results, hits: results.hits.map((hit) => (hit === changed ? { ...hit, message } : hit)) } } : state;
}

/** Pages through the results of a query, and applies edits and deletions to them. */
export function useMessageSearch(initial: SearchQuery): MessageSearch {
  const { client } = useMessaging();
  const [state, setState] = useState(() => createState(initial));
  const { query, results, loading } = state;
  const searchMessages = async (typed: SearchQuery): Promise<Page> => {
    const page = await applyOperators(client, typed);
    const found = await client.search({ ...page, aliases: await findAliases(client.directory, page.text) });
    const hasNothing = !results && found.hits.length === 0 && !found.incomplete && !found.indexing;
    if (hasNothing && page.mailFrom && !page.sender) throw createUnknownNameFailure('from', page.mailFrom);
    return { ...found, space: page.space };
  };
  useLayoutEffect(() => {
    if (!query || !loading) return;
    const finishRequest = (update: (current: SearchState) => Partial<SearchState>): void =>
      setState((current) => (current.query === query ? { ...current, ...update(current), loading: false } : current));
    searchMessages(results ? { ...query, before: results.next } : query).then(
      (page) => finishRequest((current) => ({ results: appendPage(current.results, page) })),
      (e: unknown) => finishRequest(() => ({ error: failureOf(e) })),
    );
  }, [query, loading]);
  // The first page follows a growing index. A longer list stays as it is, so that the user keeps their place.
  const followsIndex = results?.indexing && !state.extended;
  useLayoutEffect(() => {
    if (!query || !followsIndex) return;
    let active = true;
    const repeatQuery = async (delayMs: number): Promise<void> => {
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      const page = active ? await searchMessages(query).catch(() => null) : null;
      if (!active) return;
      if (page) setState((current) => (current.query === query ? { ...current, results: page } : current));
      void repeatQuery(Math.min(2 * delayMs, maxRepeatMs));
    };
    void repeatQuery(firstRepeatMs);
    return () => { active = false; };
  }, [query, followsIndex]);
  useLayoutEffect(() => client.on('message', (space, message) => setState((current) => replaceMessage(current, space, message))), [client]);
  return { ...state, setQuery: (next) => setState(createState(next)), loadMore: () => setState((current) => ({ ...current, loading: true, error: null, extended: current.results !== null })) };
}
