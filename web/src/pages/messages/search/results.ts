import { useLayoutEffect, useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import type { Message } from '../../../lib/messaging/message';
import type { SearchQuery, SearchResults } from '../../../lib/messaging/search';
import type { Space } from '../../../lib/messaging/space';
import { useMessaging } from '../context';

export interface SearchState {
  readonly query: SearchQuery | null;
  readonly results: SearchResults | null;
  readonly loading: boolean;
  readonly error: string;
}

export interface MessageSearch extends SearchState {
  /** Replaces the query. A response to the previous one is ignored. */
  setQuery(query: SearchQuery): void;
  /** Loads the next page, or repeats a failed request. */
  loadMore(): void;
}

function createState(query: SearchQuery): SearchState {
  const text = query.text.trim();
  return { query: text ? { ...query, text } : null, results: null, loading: text !== '', error: '' };
}

function appendPage(previous: SearchResults | null, page: SearchResults): SearchResults {
  return previous ? { ...page, hits: [...previous.hits, ...page.hits], incomplete: page.incomplete || previous.incomplete } : page;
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
  useLayoutEffect(() => {
    if (!query || !loading) return;
    const finishRequest = (update: (current: SearchState) => Partial<SearchState>): void =>
      setState((current) => (current.query === query ? { ...current, ...update(current), loading: false } : current));
    client.search(results ? { ...query, before: results.next } : query).then(
      (page) => finishRequest((current) => ({ results: appendPage(current.results, page) })),
      (e: unknown) => finishRequest(() => ({ error: failureOf(e).code })),
    );
  }, [query, loading]);
  useLayoutEffect(() => client.on('message', (space, message) => setState((current) => replaceMessage(current, space, message))), [client]);
  return { ...state, setQuery: (next) => setState(createState(next)), loadMore: () => setState((current) => ({ ...current, loading: true, error: '' })) };
}
