// The page's one messaging client. It outlives the messages page, so that the outbox drains and
// notifications arrive during a meeting.

import type { Backend } from '../../lib/messaging/backend';
import { MessagingClient } from '../../lib/messaging/client';
import { notifyOfMessage } from './notifications';
import { followPush } from './pushsetup';
import type { Shell } from './shell';

const idleMs = 5 * 60_000;

let current: { device: string; client: Promise<MessagingClient> } | null = null;

/** Returns the client of the signed-in account, and starts it if necessary. */
export function connectClient(app: Shell): Promise<MessagingClient> {
  const { device } = app.account.state;
  if (current?.device === device) return current.client;
  const session = { device, client: startClient(app, device) };
  current = session;
  session.client.catch(() => { if (current === session) current = null; });
  return session.client;
}

async function startClient(app: Shell, device: string): Promise<MessagingClient> {
  const { account } = app;
  const client = await MessagingClient.start({
    origin: location.origin, account: await account.do.accountName(), agent: account.do, kms: account.keys,
    keyring: account.remote<Backend['keyring'], keyof Backend['keyring']>('keyring'),
    tracksThreads: true,
    outbox: account.remote<Backend['outbox'], keyof Backend['outbox']>('outbox'),
  });
  const ended = new AbortController();
  const { signal } = ended;
  for (const type of ['online', 'offline']) addEventListener(type, () => client.reconnect(), { signal });
  reportPresence(client, signal);
  followPush(app, client, signal);
  client.on('message', (space, message, isNew) => { if (isNew) void notifyOfMessage(app, client, space, message); });
  const closeIfSignedOut = (): void => {
    if (account.state.device === device) return;
    unsubscribe();
    ended.abort();
    client.close();
    if (current?.device === device) current = null;
  };
  const unsubscribe = account.store.subscribe(closeIfSignedOut);
  closeIfSignedOut();
  return client;
}

/** The user is away while the page is hidden, and after five minutes without input. */
function reportPresence(client: MessagingClient, signal: AbortSignal): void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const report = (): void => {
    client.activity.setAway(document.hidden);
    clearTimeout(timer);
    timer = setTimeout(() => client.activity.setAway(true), idleMs);
  };
  for (const type of ['visibilitychange', 'pointerdown', 'keydown', 'wheel']) document.addEventListener(type, report, { signal, passive: true });
  report();
}
