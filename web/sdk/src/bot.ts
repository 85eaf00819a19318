// Signs a bot in with its key. Nothing is stored.

import { Agent } from '../../src/lib/account/agent';
import { ConfirmationService } from '../../src/lib/account/confirmationservice';
import { importDevice } from '../../src/lib/account/device';
import { memory } from '../../src/lib/account/vault';
import type { MessagingClient } from '../../src/lib/messaging/client';
import type { Lock } from '../../src/lib/messaging/outboxstore';
import { pinIdentity, pollUntilConfirmed, startClient } from './messaging';
import { explainFailure } from './origin';

/** The options of {@link connectBot}. */
export interface BotOptions {
  /** The appliance's URL, such as `https://meet.example.org`. */
  server: string;
  /** The ID of the bot, which starts with `b_`. */
  id: string;
  /** The text of the bot's key file. */
  key: string;
  /** The fingerprint of the identity service. Without it, the bot trusts the service that the appliance names. */
  identityFingerprint?: string;
  /**
   * Called if the key awaits confirmation, as after a transfer of the bot. `connectBot` waits until an
   * officer has confirmed the code. By default, the code is printed with `console.warn`.
   */
  showConfirmationCode?(code: string): void;
}

function newLock(): Lock {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}

/** Resolves to a connected client of a bot. It closes when the bot is deleted or its key is replaced. */
export async function connectBot({ server, id, key, identityFingerprint, showConfirmationCode }: BotOptions): Promise<MessagingClient> {
  const printCode = (code: string): void => console.warn(`sotto: waiting for an officer to confirm the sign-in of ${id} with the code ${code}`);
  return connectInMemory(server, identityFingerprint, async (agent) => {
    await agent.signInWithKey(id, await importDevice(key));
    const service = new ConfirmationService(agent.confirmationHost);
    const waiting = await service.readOwn().catch(() => null); // a bot starts without the KMS
    await pollUntilConfirmed(service, waiting, showConfirmationCode ?? printCode);
  });
}

/** @internal */
export async function connectInMemory(server: string, identityFingerprint: string | undefined, signIn: (agent: Agent) => Promise<void>): Promise<MessagingClient> {
  const { origin } = new URL(server);
  const fetchFromServer: typeof fetch = (path, init) => fetch(origin + String(path), init);
  const vault = memory();
  if (identityFingerprint) await pinIdentity(vault, fetchFromServer, identityFingerprint);
  let client: MessagingClient | null = null;
  const agent = new Agent({
    origin, vault, deviceName: '', fetch: fetchFromServer, alone: newLock(), tell: () => undefined,
    changed({ user }) {
      if (!user) void client?.close();
    },
  });
  try {
    await agent.start();
    await signIn(agent).catch(explainFailure(server));
    client = await startClient(origin, agent, vault, newLock(), { storesOutbox: false });
  } catch (e) {
    agent.stop();
    throw e;
  }
  client.on('close', () => agent.stop());
  return client;
}
