// Reports this page's presence.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Shell } from '../shell';

const idleMs = 5 * 60_000;
/** A page sees no input in other windows, so it waits longer while it does not have the focus. */
const backgroundIdleMs = 30 * 60_000;
const checkIntervalMs = 15_000;

/** Only a visible page with recent input suppresses Web Push. A hidden one still shows the user as active. */
export function reportPresence(app: Shell, client: MessagingClient, signal: AbortSignal): void {
  let lastInputAt = Date.now();
  let isFrozen = false;
  const report = (): void => {
    const elapsedMs = Date.now() - lastInputAt;
    const isAway = document.hidden || elapsedMs >= idleMs;
    const isInBackground = isAway && !isFrozen && elapsedMs < backgroundIdleMs && (document.hidden || !document.hasFocus());
    if (app.state.screen === 'meeting') client.activity.setPresence(isAway, 'meeting');
    else client.activity.setPresence(isAway, isInBackground ? 'background' : '');
  };
  const handleEvent = ({ type }: Event): void => {
    if (type === 'freeze' || type === 'resume') isFrozen = type === 'freeze'; // a frozen page runs no timer
    else if (!document.hidden) lastInputAt = Date.now();
    report();
  };
  for (const type of ['visibilitychange', 'freeze', 'resume', 'pointerdown', 'keydown', 'wheel']) {
    document.addEventListener(type, handleEvent, { signal, passive: true, capture: true });
  }
  addEventListener('focus', handleEvent, { signal });
  const timer = setInterval(report, checkIntervalMs);
  signal.addEventListener('abort', () => clearInterval(timer));
  signal.addEventListener('abort', app.store.subscribe(report));
  client.activity.followDetails();
  report();
}
