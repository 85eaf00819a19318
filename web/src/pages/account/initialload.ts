import { useLayoutEffect, useState } from 'preact/hooks';
import type { Query } from '../../ui/components/query';

/** Loads data when the component is mounted. Unlike `useQuery`, it does not reload after an action. */
export function useInitialLoad<T>(load: () => Promise<T>): Query<T> & { retry(): void } {
  const [result, setResult] = useState<Query<T>>({ data: undefined, error: undefined });
  const startLoad = (): void => {
    load().then((data) => setResult({ data, error: undefined }), (error: unknown) => setResult({ data: undefined, error }));
  };
  useLayoutEffect(startLoad, []);
  return { ...result, retry: startLoad };
}
