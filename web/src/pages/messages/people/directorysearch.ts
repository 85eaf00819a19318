import { useLayoutEffect, useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import type { Person } from '../../../lib/messaging/directory';
import { omitMatches } from '../../../lib/namesearch';
import { describeError, m } from '../../../ui/text/messaging';
import { useMessaging } from '../context';

const debounceMs = 150;
const maxQueryLength = 100; // a longer text is a list of addresses

interface DirectoryResult {
  readonly people: readonly Person[];
  /** Explains an empty result. */
  readonly status: string;
}

/** Searches the directory as the user types. It never returns the result of an earlier query, which Enter could choose. */
export function useDirectorySearch(text: string): DirectoryResult {
  const { client } = useMessaging();
  const query = text.trim();
  const [result, setResult] = useState<DirectoryResult & { query: string }>();
  useLayoutEffect(() => {
    setResult(undefined);
    if (!query || query.length > maxQueryLength) return;
    let active = true;
    const timer = setTimeout(async () => {
      try {
        const people = omitMatches(await client.directory.find(query), query, ({ account }) => account === client.account);
        if (active) setResult({ query, people, status: people.length === 0 ? m('searchNothing') : '' });
      } catch (e) {
        if (active) setResult({ query, people: [], status: describeError(failureOf(e).code) });
      }
    }, debounceMs);
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, [client, query]);
  return result?.query === query ? result : { people: [], status: '' };
}
