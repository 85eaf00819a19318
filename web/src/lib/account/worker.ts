// The worker that holds keys and tokens. A message calls the Agent, the KMS client, or the keyring
// or outbox of messaging; results and the account state go back.

import { applianceOrigin } from '../appliance';
import { Failure, failureOf } from '../api';
import type { Refusal } from '../api';
import { Keyring } from '../messaging/keyring';
import { OutboxStore } from '../messaging/outboxstore';
import { Agent, nobody } from './agent';
import type { AccountState } from './agent';
import type { CacheStore } from './cachestore';
import { AppLock } from './applock';
import { ConfirmationService } from './confirmationservice';
import type { Kms } from './kms';
import { LockService } from './lockservice';
import { deviceName } from './name';
import { SignInService } from './signinservice';
import { removeCopies } from './spool';
import { openVault } from './vault';
import type { Vault } from './vault';

type Method<T> = { [K in keyof T]: T[K] extends (...args: never[]) => Promise<unknown> ? K : never }[keyof T];
export type AgentCall = Exclude<Method<Agent>, 'start' | 'reload' | 'keys'>;
export type KmsCall = Exclude<Method<Kms>, 'derivationKey'>;

export interface Question { id: number; of: 'agent' | 'lock' | 'kms' | 'keyring' | 'outbox' | 'cache' | 'callChats' | 'signIn' | 'sso' | 'confirmation'; method: string; args: readonly unknown[] }
export type Said =
  | { id: number; result: unknown }
  | { id: number; failure: Refusal }
  | { state: AccountState }
  | { erase: MessagePort } // the page erases its site data, and replies whether that succeeded
  | { refused: string } // an enrollment token
  | { wiped: true };

const say = (said: Said) => postMessage(said);
const tabs = new BroadcastChannel('sotto-account');

const cacheDatabase = 'sotto-cache';
let cache: Promise<CacheStore> | undefined;

/** Guards the outbox, the chats of calls and the offline cache. */
const lockStores = <T>(work: () => Promise<T>): Promise<T> => navigator.locks.request('sotto-outbox', work) as Promise<T>;

/** Without the key the records are unreadable, so nothing waits for a suspended tab that delays their deletion. */
const eraseCache = (vault: Vault): Promise<void> => lockStores(async () => {
  await vault.delete('cache');
  try {
    indexedDB.deleteDatabase(cacheDatabase);
  } catch { /* a browser without IndexedDB has stored nothing */ }
});

function openCache(vault: Vault): Promise<CacheStore> {
  cache ??= import('./cachestore').then((module) => new module.CacheStore(vault, lockStores, cacheDatabase));
  return cache;
}

const loadSso = () => import('./ssoservice');

const eraseSiteData = (): Promise<void> => new Promise((resolve, reject) => {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = ({ data }: MessageEvent<boolean>) => (data ? resolve() : reject(new Failure('internal', 'site data was not erased')));
  postMessage({ erase: port2 } satisfies Said, { transfer: [port2] });
});

/** The page sends it at its start, and after each change. */
let enrollmentToken = '';
let noteEnrollmentToken: () => void;
const hasEnrollmentToken = new Promise<void>((resolve) => { noteEnrollmentToken = resolve; });

const opened = (async () => {
  const vault = await openVault(undefined, () => lock.findKey());
  let state = nobody;
  // Until the stored session has been read, a missing user does not mean that nobody is signed in.
  const report = (): void => say({ state: { ...(state.restored ? state : nobody), lock: lock.status } });
  const lock: AppLock = new AppLock(vault, report);
  const tell = (): void => tabs.postMessage('');
  tabs.addEventListener('message', () => void lock.reload());
  const agent = new Agent({
    origin: location.origin, appliance: applianceOrigin(), deviceName: deviceName(navigator.userAgent), vault,
    fetch: (...args) => fetch(...args),
    alone: (work) => navigator.locks.request('sotto-account', work) as ReturnType<typeof work>,
    eraseCache: () => removeCopies().then(() => eraseCache(vault)), eraseSiteData, wiped: () => say({ wiped: true }),
    tell, readEnrollmentToken: () => hasEnrollmentToken.then(() => enrollmentToken),
    forgetToken: (refused) => say({ refused }),
    changed(now) {
      state = now;
      lock.applyPolicy(now.lockSeconds);
      if (now.providerDueAt) loadSso().catch(() => undefined); // before an upgrade replaces the file
      report();
    },
  });
  const ready = agent.start();
  const signOut = (isUnmanaged: boolean): void => void ready.then(() => (isUnmanaged ? agent.endUnmanagedSession() : agent.signOut()));
  const lockService = new LockService(lock, { ...agent.confirmationHost, tell, signOut });
  return { vault, agent, lock, lockService, ready };
})();

/** If the page starts locked, this waits until it is unlocked. */
const started = (async () => {
  const { vault, agent, ready } = await opened;
  await ready;
  tabs.onmessage = () => void agent.reload();
  agent.checkDevicePolicy().catch(() => undefined); // offline, the stored policy applies
  const outbox = new OutboxStore(vault, lockStores);
  if (await vault.get('cache') && !await vault.get('session')) await eraseCache(vault); // a page of an earlier release signed out
  const confirmation = new ConfirmationService(agent.confirmationHost);
  return { vault, agent, outbox, confirmation, signIn: new SignInService(agent.pendingSignIn), keyring: new Keyring(() => agent.keys()) };
})();
started.catch(() => say({ state: { ...nobody, restored: true } })); // meetings work without the vault

async function findService({ of, method }: Question): Promise<unknown> {
  const { lock, lockService } = await opened;
  if (of === 'lock') return lockService;
  const services = await started;
  if (of === 'kms') return services.agent.keys();
  if (of === 'callChats') return (await import('./callchatstore')).openCallChatStore(services.vault, lock, lockStores);
  if (of !== 'agent') await lock.waitUntilOpen(); // a running meeting needs only the agent and the KMS
  else if (method === 'active' && lock.status === 'unlocked') lock.announce('active');
  if (of === 'sso') return new (await loadSso()).SsoService(services.agent.pendingSignIn);
  return of === 'cache' ? openCache(services.vault) : services[of];
}

onmessage = async ({ data }: MessageEvent<Question | string>) => {
  if (typeof data === 'string') {
    enrollmentToken = data;
    noteEnrollmentToken();
    return void (data && started.then(({ agent }) => agent.enroll()).catch(() => undefined)); // a refresh tries again
  }
  const { id, method, args } = data;
  try {
    if (method === 'derivationKey') throw new Failure('forbidden', 'keys of spaces stay in the worker');
    const owner = await findService(data) as Record<string, (...a: readonly unknown[]) => Promise<unknown>>;
    say({ id, result: await owner[method]!(...args) });
  } catch (e) {
    const { code, message, retryAfterMs, cause, subject } = failureOf(e);
    say({ id, failure: { code, message, retryAfterMs, cause, subject } });
  }
};
