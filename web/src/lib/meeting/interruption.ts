// Follows a capture track that the system mutes, as a phone does for a call or another application.

/** The system may mute a track this long before it hides the page. */
const leadMs = 3000;
/** How long the system has to unmute the track after the page returns. */
const graceMs = 1000;

/**
 * Calls `changed` when the track is muted or unmuted, and `stalled` if only reopening the device will
 * help. The browser's own mute button also mutes the track, and must not be overridden. So a track
 * stalls only on a touch device, and only if it was muted as the page was left.
 */
export function watchInterruptions(track: MediaStreamTrack, changed: () => void, stalled: () => void): () => void {
  let [mutedAt, hiddenAt] = [-Infinity, Infinity];
  let timer: ReturnType<typeof setTimeout> | undefined;
  const noteVisibility = (): void => {
    clearTimeout(timer);
    if (document.hidden) hiddenAt = Date.now();
    else if (mutedAt > hiddenAt - leadMs && matchMedia('(pointer: coarse)').matches) timer = setTimeout(() => track.muted && stalled(), graceMs);
  };
  track.onmute = track.onunmute = () => {
    mutedAt = track.muted ? Date.now() : -Infinity;
    changed();
  };
  globalThis.document?.addEventListener('visibilitychange', noteVisibility);
  return () => {
    clearTimeout(timer);
    track.onmute = track.onunmute = null;
    globalThis.document?.removeEventListener('visibilitychange', noteVisibility);
  };
}
