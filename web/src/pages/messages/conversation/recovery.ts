import { useLayoutEffect } from 'preact/hooks';
import { useSelector } from '../context';
import type { HistoryLoader } from '../history/loader';

/** Repeats a failed request when the connection returns. Until then, a view that is empty shows the cached end of the history. */
export function useLoadRecovery(loader: HistoryLoader): void {
  const connected = useSelector((client) => client.connected);
  const isEmpty = useSelector(() => !connected && loader.state.error !== '' && !loader.state.loaded);
  useLayoutEffect(() => {
    if (connected && loader.state.error) loader.loadOlder();
    else if (isEmpty) loader.loadLatest();
  }, [loader, connected, isEmpty]);
}
