import type { MessagingClient } from '../../lib/messaging/client';

const idleMs = 5 * 60_000;

/** The user is away while the page is hidden, and after five minutes without input. */
export function reportPresence(client: MessagingClient, signal: AbortSignal): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const report = (): void => {
    client.activity.setAway(document.hidden);
    clearTimeout(timer);
    timer = setTimeout(() => client.activity.setAway(true), idleMs);
  };
  for (const type of ['visibilitychange', 'pointerdown', 'keydown', 'wheel']) document.addEventListener(type, report, { signal, passive: true });
  report();
}
