// The worker that holds keys and tokens. A message calls the Agent, the KMS client, or the keyring
// or outbox of messaging; results and the account state go back.

import { applianceOrigin } from '../appliance';
import { Failure, failureOf } from '../api';
import { Keyring } from '../messaging/keyring';
import { OutboxStore } from '../messaging/outboxstore';
import { Agent, nobody } from './agent';
import type { AccountState } from './agent';
import type { CacheStore } from './cachestore';
import { ConfirmationService } from './confirmationservice';
import type { Kms } from './kms';
import { deviceName } from './name';
import { SignInService } from './signinservice';
import { SsoService } from './ssoservice';
import { openVault } from './vault';
import type { Vault } from './vault';

type Method<T> = { [K in keyof T]: T[K] extends (...args: never[]) => Promise<unknown> ? K : never }[keyof T];
export type AgentCall = Exclude<Method<Agent>, 'start' | 'reload' | 'keys'>;
export type KmsCall = Exclude<Method<Kms>, 'derivationKey'>;

export interface Question { id: number; of: 'agent' | 'kms' | 'keyring' | 'outbox' | 'cache' | 'signIn' | 'sso' | 'confirmation'; method: string; args: readonly unknown[] }
export type Said =
  | { id: number; result: unknown }
  | { id: number; failure: { code: string; message: string; retryAfterMs: number } }
  | { state: AccountState }
  | { erase: MessagePort } // the page erases its site data, and replies whether that succeeded
  | { wiped: true };

const say = (said: Said) => postMessage(said);
const tabs = new BroadcastChannel('sotto-account');

const cacheDatabase = 'sotto-cache';
let cache: Promise<CacheStore> | undefined;

/** Guards the outbox and the offline cache. */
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

const eraseSiteData = (): Promise<void> => new Promise((resolve, reject) => {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = ({ data }: MessageEvent<boolean>) => (data ? resolve() : reject(new Failure('internal', 'site data was not erased')));
  postMessage({ erase: port2 } satisfies Said, { transfer: [port2] });
});

const started = (async () => {
  const vault = await openVault();
  const agent = new Agent({
    origin: location.origin, appliance: applianceOrigin(), deviceName: deviceName(navigator.userAgent), vault,
    fetch: (...args) => fetch(...args),
    alone: (work) => navigator.locks.request('sotto-account', work) as ReturnType<typeof work>,
    tell: () => tabs.postMessage(''),
    changed: (state) => say({ state }),
    eraseCache: () => eraseCache(vault), eraseSiteData, wiped: () => say({ wiped: true }),
  });
  await agent.start();
  tabs.onmessage = () => void agent.reload();
  const outbox = new OutboxStore(vault, lockStores);
  if (await vault.get('cache') && !await vault.get('session')) await eraseCache(vault); // a page of an earlier release signed out
  const confirmation = new ConfirmationService(agent.confirmationHost);
  return { vault, agent, outbox, confirmation, sso: new SsoService(agent.pendingSignIn), signIn: new SignInService(agent.pendingSignIn), keyring: new Keyring(() => agent.keys()) };
})();
started.catch(() => say({ state: { ...nobody, restored: true } })); // meetings work without the vault

onmessage = async ({ data }: MessageEvent<Question>) => {
  const { id, of, method, args } = data;
  try {
    const services = await started;
    if (method === 'derivationKey') throw new Failure('forbidden', 'keys of spaces stay in the worker');
    const owner = (of === 'kms' ? await services.agent.keys() : of === 'cache' ? await openCache(services.vault) : services[of]) as unknown as Record<string, (...a: readonly unknown[]) => Promise<unknown>>;
    say({ id, result: await owner[method]!(...args) });
  } catch (e) {
    const { code, message, retryAfterMs } = failureOf(e);
    say({ id, failure: { code, message, retryAfterMs } });
  }
};
