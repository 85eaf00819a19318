// Applies the notification setting of a space while the page is open.

import { m } from '../../ui/text/messaging';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Message } from '../../lib/messaging/message';
import type { Space, SpaceInfo } from '../../lib/messaging/space';
import { pathOfSpace } from './route';
import { nameOf } from './people/names';
import { findRegistration } from './pushsetup';
import type { NotificationData } from './pushworker';
import type { Shell } from './shell';

/** Whether a space's unread messages count in the page title. */
export function needsAttention({ unread, mentioned, notify }: SpaceInfo): boolean {
  return notify === 'all' ? unread > 0 : notify === 'mentions' && mentioned;
}

export function canAskForNotifications(): boolean {
  return 'Notification' in window && Notification.permission === 'default';
}

/** Shows a browser notification without the text, because operating systems store notifications. */
export async function notifyOfMessage(app: Shell, client: MessagingClient, space: Space, message: Message): Promise<void> {
  const { notify, read } = space.info;
  const wanted = notify === 'all' || (notify === 'mentions' && message.accounts.includes(client.account));
  const attended = document.hasFocus() && app.navigation.view === 'messages';
  if (!wanted || attended || message.kind !== 'text' || message.sequence <= read) return;
  if (!('Notification' in window) || Notification.permission !== 'granted') return;
  try {
    if (!client.directory.get(message.sender)) await client.directory.lookUp(message.sender);
    const path = pathOfSpace(space.id, message.thread, message.sequence);
    const title = m('notification', { name: nameOf(client, message.sender) });
    const registration = await findRegistration();
    // The service worker can see its own notifications only, and must not repeat this one.
    if (registration?.active) return await registration.showNotification(title, { tag: space.id, data: { path, sequence: message.sequence } satisfies NotificationData });
    const notification = new Notification(title, { tag: space.id });
    notification.onclick = () => {
      notification.close();
      focus();
      app.visit(path);
    };
  } catch {
    // Mobile browsers allow notifications only from a service worker.
  }
}
