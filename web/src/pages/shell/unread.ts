import { useLayoutEffect } from 'preact/hooks';
import type { MessagingClient } from '../../lib/messaging/client';
import { setTitleCount } from '../../ui/screen';
import type { Messaging } from '../messages/context';
import { needsAttention } from '../messages/notifications';
import { setAppBadge } from '../offline/install';

export function countUnreadSpaces(client: MessagingClient): number {
  return client.spaces.filter(needsAttention).length;
}

function showCount(count: number): void {
  setTitleCount(count);
  setAppBadge(count);
}

/** Keeps the count in the document's title and on the application's icon current, also in a hidden tab, where the change feed is silent. */
export function useTitleCount(messaging: Messaging | null): void {
  useLayoutEffect(() => {
    if (!messaging) return;
    const { client, changes } = messaging;
    const update = (): void => showCount(countUnreadSpaces(client));
    update();
    const subscriptions = [changes.subscribe(update), client.on('change', () => document.hidden && update())];
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      showCount(0);
    };
  }, [messaging]);
}
