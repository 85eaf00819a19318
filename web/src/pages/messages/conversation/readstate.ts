// Advances the read state of an open space or thread over the messages that the user has seen.

import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import type { MenuEntry } from '../../../ui/components/menu';
import { activityText } from '../../../ui/text/activity';
import { runAction, useChangeEffect, useMessaging } from '../context';
import type { Messaging } from '../context';
import type { Viewport } from '../history/viewport';

/** A thread that is marked as unread stays so until it is opened again, or the user writes in it. */
export function useReadTracking(viewport: Viewport): void {
  const { client, changes } = useMessaging();
  const { space, thread } = viewport.loader;
  const latest = useRef(viewport);
  latest.current = viewport;
  useLayoutEffect(() => {
    space.reads.held.delete(thread);
    return client.on('message', (source, message, isNew) => {
      if (!isNew || source !== space || message.thread !== thread) return;
      if (message.sender === client.account) space.reads.held.delete(thread);
      else markArrival(latest.current, message);
    });
  }, [space, thread]);
  useLayoutEffect(() => {
    const unmounted = new AbortController();
    for (const type of ['focus', 'visibilitychange']) addEventListener(type, () => changes.notify(), { signal: unmounted.signal });
    return () => unmounted.abort();
  }, [changes]);
  useChangeEffect(() => markShown(viewport), [viewport]);
}

/** The next frame shows a single message that follows the visible end. Waiting for it would make the badges and the title flash. */
function markArrival(viewport: Viewport, { sequence }: Message): void {
  const [previous, last] = viewport.loader.state.messages.slice(-2);
  if (viewport.pinned && previous?.sequence === viewport.lastShown && last?.sequence === sequence) markShown(viewport, sequence);
}

function markShown(viewport: Viewport, lastShown = viewport.lastShown): void {
  const { space: { reads }, thread } = viewport.loader;
  const unread = reads.findThread(thread);
  if (!unread || reads.held.has(thread) || document.hidden || !document.hasFocus()) return;
  const { firstShown } = viewport;
  if (firstShown <= unread.first) {
    if (lastShown >= unread.first) reads.markRead(thread, lastShown);
  } else {
    const shown = reads.snapshot.mentions.filter((entry) => entry.thread === thread && entry.sequence >= firstShown && entry.sequence <= lastShown);
    if (shown.length > 0) reads.markRead(thread, 0, shown.map(({ sequence }) => sequence));
  }
}

/** The entries of a message's menu. Own messages are never unread. */
export function listReadActions(messaging: Messaging, { reads }: Space, { sender, thread, sequence }: Message): MenuEntry[] {
  if (sender === messaging.client.account) return [];
  return [{ label: activityText('markUnread'), action: 'mark-unread', glyph: 'eyeOff', run: () => void runAction(messaging, reads.markUnread(thread, sequence)) }];
}
