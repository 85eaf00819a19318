// The page's one messaging client, which runs from sign-in to sign-out.

import { isOverdue } from '../../lib/account/overdue';
import type { Backend } from '../../lib/messaging/backend';
import { MessagingClient } from '../../lib/messaging/client';
import { hasCode } from '../../lib/messaging/transport';
import { MarkStore } from '../../lib/offline/markstore';
import { openCache, openRecords } from '../offline/records';
import { keepDrafts } from './composer/drafts';
import { DraftStore } from './composer/draftstore';
import { services } from './services';
import type { Shell } from './shell';

export interface Session {
  readonly client: MessagingClient;
  /** True if a client that started from the cache finds that the appliance has no messaging. It is then closed. */
  readonly refused: Promise<boolean>;
}

let current: { device: string; started: Promise<Session> } | null = null;

/** Returns the client of the signed-in account, and starts it if necessary. */
export function connectClient(app: Shell): Promise<Session> {
  const { device } = app.account.state;
  if (current?.device === device) return current.started;
  const session = { device, started: startClient(app, device) };
  current = session;
  session.started.catch(() => { if (current === session) current = null; });
  return session.started;
}

function discardLeftSpaces(client: MessagingClient, store: DraftStore | MarkStore): void {
  client.on('left', (space) => store.discard((id) => id === space.id));
  const unsubscribe = client.on('change', () => {
    if (!client.isListed) return;
    unsubscribe();
    store.discard((id) => !client.getSpace(id));
  });
}

async function startClient(app: Shell, device: string): Promise<Session> {
  const { account } = app;
  const cache = openCache(account);
  const marks = new MarkStore(openRecords(account), () => cache.isConnected);
  const [name, index] = await Promise.all([account.do.accountName(), cache.readIndex(), marks.load()]);
  const backend: Backend = {
    origin: location.origin, account: name, agent: account.do, kms: account.keys,
    keyring: account.remote<Backend['keyring'], keyof Backend['keyring']>('keyring'),
    tracksThreads: true, showsQuotes: true, pagesMembers: true, defersReactions: true, cache, marks,
    outbox: account.remote<Backend['outbox'], keyof Backend['outbox']>('outbox'),
  };
  // The dial pad needs a client, and an emergency call must not wait for the identity provider.
  const snapshot = index ?? (isOverdue(account.state) ? { spaces: [], people: [], retentionDays: 0 } : null);
  const { client, listed } = snapshot ? MessagingClient.restore(backend, snapshot) : { client: await MessagingClient.start(backend), listed: Promise.resolve() };
  const isRefused = listed.then(() => false, (e: unknown) => hasCode(e, 'no_messaging'));
  const ended = new AbortController();
  const { signal } = ended;
  cache.follow(client, signal);
  document.addEventListener('visibilitychange', () => void cache.save(), { signal });
  for (const type of ['online', 'offline']) addEventListener(type, () => client.reconnect(), { signal });
  for (const startService of services) startService(app, client, signal);
  const drafts = new DraftStore(openRecords(account), signal);
  await drafts.load();
  keepDrafts(client, drafts);
  for (const store of [drafts, marks]) discardLeftSpaces(client, store);
  const close = (): void => {
    unsubscribe();
    ended.abort();
    void client.close();
    if (current?.device === device) current = null;
  };
  const applyAccount = (): void => {
    if (account.state.device !== device || !account.allows('messaging')) close();
    else if (account.state.restricted) void cache.erase();
  };
  const unsubscribe = account.store.subscribe(applyAccount);
  applyAccount();
  return {
    client,
    refused: isRefused.then(async (refused) => {
      if (!refused) return false;
      close();
      await cache.erase();
      return true;
    }),
  };
}
