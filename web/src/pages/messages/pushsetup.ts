// Subscribes the page to Web Push once the user allows notifications, unless they have turned it off.

import { Failure } from '../../lib/api';
import type { MessagingClient } from '../../lib/messaging/client';
import { findRegistration, registerForPush } from '../offline/registration';
import type { Shell } from './shell';

export { findRegistration };

const optOutKey = 'sotto.push-off';
const renewalMs = 24 * 3600_000;

const subscribed = new WeakSet<MessagingClient>();

export const supportsPush = (): boolean => 'serviceWorker' in navigator && 'PushManager' in window && 'Notification' in window;
/** iOS has push only in an application on the Home Screen. `standalone` is false in its tabs. */
export const needsInstallForPush = (): boolean => !supportsPush() && 'standalone' in navigator && navigator.standalone === false;
export const isSubscribed = (client: MessagingClient): boolean => subscribed.has(client);

async function subscribe(client: MessagingClient): Promise<void> {
  await client.push.subscribe(await registerForPush().catch((e: unknown) => { throw new Failure('push_failed', String(e)); }));
  subscribed.add(client);
}

/** Closes the notifications, and makes the push service forget the endpoint. */
async function cancelSubscription(): Promise<void> {
  const registration = await findRegistration();
  for (const notification of await registration?.getNotifications() ?? []) notification.close();
  await (await registration?.pushManager.getSubscription())?.unsubscribe();
}

/** Asks for the permission, so it needs a user's gesture. */
export async function enablePush(client: MessagingClient): Promise<void> {
  if (await Notification.requestPermission() !== 'granted') throw new Failure('push_denied');
  await subscribe(client);
  localStorage.removeItem(optOutKey);
}

export async function disablePush(client: MessagingClient): Promise<void> {
  await client.push.unsubscribe();
  localStorage.setItem(optOutKey, '1');
  subscribed.delete(client);
  await cancelSubscription();
}

/** Subscribes if that needs no question. A failure leaves the notifications of the open page. */
export async function renewPush(client: MessagingClient): Promise<void> {
  try {
    if (supportsPush() && Notification.permission === 'granted' && !localStorage.getItem(optOutKey)) await subscribe(client);
  } catch {
    subscribed.delete(client); // the menu offers it again, and reports the cause
  }
}

/** Keeps the subscription until the signal reports the sign-out, and opens the notifications that the user clicks. */
export function followPush(app: Shell, client: MessagingClient, signedOut: AbortSignal): void {
  if (!supportsPush()) return;
  void renewPush(client);
  const timer = setInterval(() => void renewPush(client), renewalMs);
  navigator.serviceWorker.addEventListener('message', ({ data }: MessageEvent<{ visit?: string }>) => {
    if (!data.visit?.startsWith('/messages')) return;
    app.visit(data.visit);
  }, { signal: signedOut });
  signedOut.addEventListener('abort', () => {
    clearInterval(timer);
    cancelSubscription().catch(() => undefined); // the appliance deletes the subscription in any case
  });
}
