// Tells the node when this client sends nothing for want of consent, so that the others see why.

import { failureOf } from '../api';
import type { Signaling } from '../meeting/signaling';
import type { Action, State } from '../meeting/state';
import type { Store } from '../store';
import { trace } from '../trace';

/** Reports for one signaling session. Returns the function that stops it. */
export function reportWithholding(store: Store<State, Action>, request: Signaling['request']): () => void {
  let reported: boolean | null = false;
  let retry: ReturnType<typeof setTimeout> | undefined;
  const report = () => {
    const withheld = store.get().consent.pending.length > 0;
    if (withheld === reported) return;
    reported = withheld;
    request('withhold', { withheld }).catch((e: unknown) => {
      const { code, retryAfterMs } = failureOf(e);
      trace('withhold refused', code);
      if (code !== 'rate_limited') return;
      reported = null;
      clearTimeout(retry);
      retry = setTimeout(report, retryAfterMs || 1000);
    });
  };
  const unsubscribe = store.subscribe(report);
  return () => {
    unsubscribe();
    clearTimeout(retry);
  };
}
