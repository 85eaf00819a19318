// The part of the service worker that shows push messages. The worker's `lang` parameter selects the language.

import { findPushText } from '../../ui/text/push';
import { isSpaceId } from '../../lib/messaging/wire';
import { showCallNotification } from './calls/pushnotification';
import { replaceNotification } from './replacenotification';

/** The `data` of a notification. */
export interface NotificationData { path: string; sequence: number }

// The project compiles with the DOM's types, which lack those of service workers.
interface Extendable { waitUntil(work: Promise<unknown>): void }
interface WindowClient { url: string; focus(): Promise<unknown>; postMessage(message: unknown): void }
interface Events {
  install: Extendable;
  push: Extendable & { data: { json(): unknown } | null };
  notificationclick: Extendable & { notification: Notification };
}
const worker = self as unknown as {
  registration: ServiceWorkerRegistration;
  clients: { matchAll(options: { type: 'window'; includeUncontrolled: true }): Promise<WindowClient[]>; openWindow(url: string): Promise<unknown> };
  skipWaiting(): Promise<void>;
  addEventListener<K extends keyof Events>(type: K, listener: (event: Events[K]) => void): void;
};

const shellPath = /^\/(|account|activity|apps|calls|recordings|messages|m)(\/|$)/;
const { lang, texts } = findPushText(new URLSearchParams(location.search).get('lang') ?? 'en');

function parseMessage(data: Events['push']['data']): Record<string, unknown> {
  try {
    return { ...data?.json() as object };
  } catch {
    return {};
  }
}

// Browsers require a notification for every push message, so a malformed one also shows one.
async function showMessage(message: Record<string, unknown>): Promise<void> {
  const toSequence = (value: unknown): number => (Number.isSafeInteger(value) ? Math.max(0, value as number) : 0);
  const [sequence, thread] = [toSequence(message['sequence']), toSequence(message['thread'])];
  const space = typeof message['space'] === 'string' && isSpaceId(message['space']) ? message['space'] : '';
  const data: NotificationData = { sequence, path: space ? `/messages/${space}?${thread ? `thread=${thread}&` : ''}message=${sequence}` : '/messages' };
  if (typeof message['call'] === 'string') {
    if (!space) data.path = '/calls'; // a telephone call
    return showCallNotification(worker.registration, { space, state: message['call'], data }, lang, texts);
  }
  const tag = space || 'messages';
  // An open page has already announced the message, with the sender's name.
  const announced = (await worker.registration.getNotifications({ tag })).find((shown) => (shown.data as NotificationData | null)?.sequence === sequence);
  const title = announced?.title ?? texts[message['mention'] === true ? 'mention' : 'message'];
  await replaceNotification(worker.registration, title, { tag, data, lang, renotify: !announced } as NotificationOptions);
  await updateBadge().catch(() => undefined); // not installed, or not permitted
}

/** An open page knows the count. Without one, each notification stands for a conversation. */
async function updateBadge(): Promise<void> {
  const pages = await worker.clients.matchAll({ type: 'window', includeUncontrolled: true });
  if (pages.length === 0) await navigator.setAppBadge((await worker.registration.getNotifications()).length);
}

/** Uses the last focused page that has the shell. A meeting there continues in its floating window. */
async function openPath(path: string): Promise<void> {
  const page = (await worker.clients.matchAll({ type: 'window', includeUncontrolled: true })).find(({ url }) => shellPath.test(new URL(url).pathname));
  page?.postMessage({ visit: path });
  await (page ? page.focus() : worker.clients.openWindow(path));
}

worker.addEventListener('install', (e) => e.waitUntil(worker.skipWaiting()));
let lastPush: Promise<unknown> = Promise.resolve(); // one at a time, so that a late ring sees its outcome
worker.addEventListener('push', (e) => {
  const showing = lastPush.then(() => showMessage(parseMessage(e.data)));
  lastPush = showing.catch(() => undefined);
  e.waitUntil(showing);
});
worker.addEventListener('notificationclick', (e) => {
  e.notification.close();
  e.waitUntil(openPath((e.notification.data as NotificationData | null)?.path ?? '/messages'));
});
