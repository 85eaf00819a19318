// Keeps the outcomes of recent calls for the service worker, which can be stopped between two push
// messages. They are in a cache, which is deleted together with the worker.

/**
 * Push messages can overtake each other by up to the lifetime of a ring. An older notification says
 * nothing about the order, because a restored appliance may reuse sequence numbers.
 */
const reorderWindowMs = 60_000;
const cacheName = 'sotto-call-outcomes';
const path = '/call-outcomes';

export interface Outcome {
  readonly space: string;
  readonly state: string;
  /** `shownAt` is in milliseconds since 1970. */
  readonly data: { readonly path: string; readonly sequence: number; readonly shownAt: number };
}

export const isRecent = (shownAt: number): boolean => Math.abs(Date.now() - shownAt) <= reorderWindowMs;

/** Returns the last outcome of each space, if it is recent. Without storage there are none. */
export async function readOutcomes(): Promise<Outcome[]> {
  try {
    const stored = await (await caches.match(path, { cacheName }))?.json() as Outcome[] | undefined;
    return stored?.filter(({ data }) => isRecent(data.shownAt)) ?? [];
  } catch {
    return [];
  }
}

export async function saveOutcome(outcome: Outcome): Promise<void> {
  const outcomes = await readOutcomes();
  if (outcomes.some(({ space, data }) => space === outcome.space && data.sequence > outcome.data.sequence)) return;
  const body = JSON.stringify([...outcomes.filter(({ space }) => space !== outcome.space), outcome]);
  try {
    await (await caches.open(cacheName)).put(path, new Response(body));
  } catch { /* the notification still records the outcome, until it is dismissed */ }
}
