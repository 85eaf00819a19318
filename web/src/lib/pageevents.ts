// Events on which a page recovers what the browser has blocked or suspended. Outside a page, none occur.

/** Listens for the events that WebKit accepts as a gesture for audio. The start of a touch is not one. */
export function listenForGestures(listener: () => void): void {
  for (const type of ['click', 'touchend', 'keydown']) globalThis.addEventListener?.(type, listener, { capture: true });
}

/** Calls the listener whenever the page becomes visible. */
export function listenForReturn(listener: () => void, signal?: AbortSignal): void {
  globalThis.document?.addEventListener('visibilitychange', () => document.hidden || listener(), { signal });
}
