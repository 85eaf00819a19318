// The browser's question before it unloads the page.

let isForced = false;

/** Handles `beforeunload` so that the browser asks, except during forceReload. */
export function confirmUnload(event: Event): void {
  if (!isForced) event.preventDefault();
}

/** Reloads the page, and gives the user no chance to cancel that. */
export function forceReload(): void {
  isForced = true;
  location.reload();
}
