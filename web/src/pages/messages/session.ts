// The page's one messaging client, which runs from sign-in to sign-out.

import type { Backend } from '../../lib/messaging/backend';
import { MessagingClient } from '../../lib/messaging/client';
import { services } from './services';
import type { Shell } from './shell';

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
  for (const startService of services) startService(app, client, signal);
  const closeIfSignedOut = (): void => {
    if (account.state.device === device && account.allows('messaging')) return;
    unsubscribe();
    ended.abort();
    client.close();
    if (current?.device === device) current = null;
  };
  const unsubscribe = account.store.subscribe(closeIfSignedOut);
  closeIfSignedOut();
  return client;
}
