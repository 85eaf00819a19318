// Applies the notification setting of a space while the page is open.

import { maxRingingMembers } from '../../lib/messaging/callcontent';
import { m } from '../../ui/text/messaging';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Message } from '../../lib/messaging/message';
import type { Space } from '../../lib/messaging/space';
import { isNotified } from './mentions';
import { pathOfSpace } from './route';
import { nameOf } from './people/names';
import { findRegistration } from './pushsetup';
import type { NotificationData } from './pushworker';
import { replaceNotification } from './replacenotification';
import type { Shell } from './shell';

/** Whether a space's unread messages count in the page title. Those of a hidden space do not, because the list cannot show them. */
export function needsAttention(space: Space): boolean {
  if (space.hidden || space.reads.countUnread() === 0) return false;
  const { notify } = space.info;
  return notify === 'all' || (notify === 'mentions' && space.reads.hasMention());
}

/** Reports whether a new message deserves a notification or a sound. */
export function shouldNotify(app: Shell, client: MessagingClient, space: Space, message: Message): boolean {
  const { notify, members } = space.info;
  const { call } = message.content ?? {};
  if (call && (call.kind !== 'card' || members <= maxRingingMembers)) return false; // the call has its own alerts
  const wanted = isNotified(message.accounts, client.account) ? notify !== 'none' : notify === 'all' && space.reads.isFollowing(message.thread);
  const attended = document.hasFocus() && app.navigation.view === 'messages';
  const unread = message.sender !== client.account && message.sequence >= (space.reads.findThread(message.thread)?.first ?? Infinity);
  return wanted && unread && !attended && message.kind === 'text' && !client.statuses.isSilenced();
}

export function canAskForNotifications(): boolean {
  return 'Notification' in window && Notification.permission === 'default';
}

/** Shows a browser notification without the text, because operating systems store notifications. */
export async function notifyOfMessage(app: Shell, client: MessagingClient, space: Space, message: Message): Promise<void> {
  if (!shouldNotify(app, client, space, message)) return;
  if (!('Notification' in window) || Notification.permission !== 'granted') return;
  try {
    if (!client.directory.get(message.sender)) await client.directory.lookUp(message.sender);
    const path = pathOfSpace(space.id, message.thread, message.sequence);
    const title = m('notification', { name: nameOf(client, message.sender) });
    const registration = await findRegistration();
    // The service worker can see its own notifications only, and must not repeat this one.
    if (registration?.active) return await replaceNotification(registration, title, { tag: space.id, data: { path, sequence: message.sequence } satisfies NotificationData });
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
