// The browser's question before it unloads the page, and the reloads that skip it.

const maxWaitMs = 5000;

let isForced = false;
let finalWork: Promise<unknown> = Promise.resolve();

/** Registers work that the reload of a locked page should not interrupt. */
export function addFinalWork(work: Promise<unknown>): void {
  finalWork = Promise.allSettled([finalWork, work]);
}

/** Waits only for some seconds, so that a lost connection cannot keep keys in memory. */
export function awaitFinalWork(): Promise<unknown> {
  return Promise.race([finalWork, new Promise((resolve) => setTimeout(resolve, maxWaitMs))]);
}

/** Handles `beforeunload` so that the browser asks, except during forceReload. */
export function confirmUnload(event: Event): void {
  if (!isForced) event.preventDefault();
}

/** Reloads the page, and gives the user no chance to cancel that. */
export function forceReload(): void {
  isForced = true;
  location.reload();
}
