// The worker that holds a bot's key and tokens, in memory only.

import { pinIdentity, startClient } from '../../../sdk/src/messaging';
import { Agent } from '../../lib/account/agent';
import { ConfirmationService } from '../../lib/account/confirmationservice';
import { importDevice, random } from '../../lib/account/device';
import { memory } from '../../lib/account/vault';
import type { Vault } from '../../lib/account/vault';
import { Failure, failureOf } from '../../lib/api';
import type { Refusal } from '../../lib/api';
import { applianceOrigin } from '../../lib/appliance';
import type { Lock } from '../../lib/messaging/outboxstore';
import { createActor } from './actor';
import type { Actor } from './actor';

/** The reply goes to the port that accompanies a call. */
export interface Call { readonly method: 'signIn' | 'readConfirmationCode' | keyof Actor; readonly args: readonly unknown[] }
export type Reply = { readonly result: unknown } | Refusal;

const maxKeyBytes = 16 << 10;
const fetchFromServer: typeof fetch = (path, init) => fetch(path, init);
let actor: Actor | undefined;

function createLock(): Lock {
  const name = random();
  return async (work) => navigator.locks.request(name, work);
}

async function startAgent(id: string, keyFile: Blob, fingerprint: string): Promise<{ agent: Agent; vault: Vault }> {
  const wrongKey = new Failure('bot_key');
  const device = await importDevice(await keyFile.slice(0, maxKeyBytes).text()).catch(() => Promise.reject(wrongKey));
  const { origin } = location;
  const vault = memory();
  await pinIdentity(vault, fetchFromServer, fingerprint);
  const agent = new Agent({
    origin, appliance: applianceOrigin(), vault, deviceName: '', fetch: fetchFromServer, alone: createLock(), tell: () => undefined, changed: () => undefined,
  });
  await agent.start();
  await agent.signInWithKey(id, device).catch((e: unknown) => Promise.reject(failureOf(e).code === 'sign_in_failed' ? wrongKey : e));
  return { agent, vault };
}

async function signIn(id: string, keyFile: Blob, fingerprint: string): Promise<void> {
  const { agent, vault } = await startAgent(id, keyFile, fingerprint);
  actor = createActor(await startClient(location.origin, agent, vault, createLock()), agent);
}

async function readConfirmationCode(id: string, keyFile: Blob, fingerprint: string): Promise<string> {
  const { agent } = await startAgent(id, keyFile, fingerprint);
  return (await new ConfirmationService(agent.confirmationHost).readOwn())?.code ?? '';
}

onmessage = async ({ data: { method, args }, ports: [port] }: MessageEvent<Call>) => {
  try {
    const run = { signIn, readConfirmationCode, ...actor }[method] as (...values: readonly unknown[]) => Promise<unknown>;
    port?.postMessage({ result: await run(...args) } satisfies Reply);
  } catch (e) {
    const { code, message, cause, subject } = failureOf(e);
    port?.postMessage({ code, message, cause, subject } satisfies Reply);
  }
};
