// Hooks that load data and run actions.

import { useEffect, useRef, useState } from 'preact/hooks';
import { useStore } from '../hooks';
import { Signal } from '../signal';

export interface Query<T> {
  /** The latest result for the current dependencies. It stays while the query reloads or fails. */
  readonly data: T | undefined;
  readonly error: unknown;
}

const revision = new Signal(0);

/** Reloads every mounted query. Forms, confirmations and action buttons call it when they succeed. */
export function reloadQueries(): void {
  revision.set(revision.get() + 1);
}

/** Loads data when the JSON of `dependencies` changes, and then every `pollMs` while the tab is visible. */
export function useQuery<T>(load: () => Promise<T>, dependencies: readonly unknown[] = [], pollMs = 0): Query<T> {
  const key = JSON.stringify(dependencies);
  const [state, setState] = useState<Query<T> & { key: string }>();
  const latestLoad = useRef(load);
  latestLoad.current = load;
  const currentRevision = useStore(revision);

  useEffect(() => {
    let active = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const schedule = (): void => {
      if (active && pollMs > 0) timer = setTimeout(() => (document.hidden ? schedule() : void run()), pollMs);
    };
    const run = async (): Promise<void> => {
      try {
        const data = await latestLoad.current();
        if (active) setState({ key, data, error: undefined });
      } catch (error) {
        if (active) setState((previous) => ({ key, data: previous?.key === key ? previous.data : undefined, error }));
      }
      schedule();
    };
    void run();
    return () => {
      active = false;
      clearTimeout(timer);
    };
  }, [key, pollMs, currentRevision]);

  return state?.key === key ? state : { data: undefined, error: undefined };
}

export interface Action {
  readonly busy: boolean;
  readonly error: unknown;
  /** Runs work unless other work is running, and reports whether it succeeded. */
  run(work: () => unknown): Promise<boolean>;
  clearError(): void;
}

export function useAction(): Action {
  const [state, setState] = useState<{ busy: boolean; error: unknown }>({ busy: false, error: undefined });
  const running = useRef(false);
  const run = async (work: () => unknown): Promise<boolean> => {
    if (running.current) return false;
    running.current = true;
    setState({ busy: true, error: undefined });
    try {
      await work();
      setState({ busy: false, error: undefined });
      reloadQueries();
      return true;
    } catch (error) {
      setState({ busy: false, error });
      return false;
    } finally {
      running.current = false;
    }
  };
  return { ...state, run, clearError: () => setState((previous) => ({ ...previous, error: undefined })) };
}

/** Returns `value` once it has been unchanged for `delayMs`. */
export function useDebounced<T>(value: T, delayMs = 250): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value, delayMs]);
  return settled;
}
