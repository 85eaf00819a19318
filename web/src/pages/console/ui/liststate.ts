// Keeps a list's search, filters and page while the user looks at one of its rows, or returns with Back.
// They stay in memory, because a search can name a person.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { route } from '../router';

/** By page ID, and then by route and name. */
const kept = new Map<string, Map<string, unknown>>();
let currentPage = route.get()[0] ?? '';

// A history entry that has a state was shown before. Any other way to a page starts it afresh.
history.replaceState({}, '');
route.subscribe(() => {
  const [page = ''] = route.get();
  if (page !== currentPage && history.state === null) kept.delete(page);
  currentPage = page;
  history.replaceState({}, '');
});

/** Like `useState`, but the value outlasts a change of the route. `name` must be unique on the page. */
export function useListState<T>(name: string, initial: T): [T, (value: T) => void] {
  const [{ page, path }] = useState(() => ({ page: currentPage, path: route.get().join('/') }));
  const key = `${path} ${name}`;
  const [value, setValue] = useState(() => (kept.get(page)?.get(key) as T | undefined) ?? initial);
  const latest = useRef(value);
  latest.current = value;
  useLayoutEffect(() => {
    kept.get(page)?.delete(key);
    return () => {
      if (route.get().join('/') !== path) kept.set(page, (kept.get(page) ?? new Map<string, unknown>()).set(key, latest.current)); // otherwise its dialog has closed
    };
  }, []);
  return [value, setValue];
}
