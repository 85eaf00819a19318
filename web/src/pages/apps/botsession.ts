// Signs a bot in beside its owner, in a worker of its own.

import { Failure, convertRefusal } from '../../lib/api';
import { remoteAppliance } from '../../lib/appliance';
import type { Actor } from './actor';
import type { App } from './api';
import type { Call, Reply } from './botworker';

export interface BotSession extends Actor {
  readonly bot: App;
  /** Discards the key. It does not sign out, because the bot's own processes share the device. */
  close(): void;
}

function startWorker() {
  const worker = new Worker(new URL('./botworker.ts', import.meta.url), { type: 'module', name: remoteAppliance() });
  const bindMethod = <T>(method: Call['method']) => (...args: unknown[]) => new Promise<T>((resolve, reject) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }: MessageEvent<Reply>) => {
      port1.close();
      if ('result' in data) resolve(data.result as T);
      else reject(convertRefusal(data));
    };
    worker.onerror = () => reject(new Failure('network'));
    worker.postMessage({ method, args } satisfies Call, [port2]);
  });
  return { worker, bindMethod };
}

/** Signs a bot in, which lists it for the officers, and returns the code that they must confirm, or '' if it needs none. */
export function readConfirmationCode(id: string, keyFile: Blob, fingerprint: string): Promise<string> {
  const { worker, bindMethod } = startWorker();
  return bindMethod<string>('readConfirmationCode')(id, keyFile, fingerprint).finally(() => worker.terminate());
}

/** `fingerprint` is that of the identity service which the owner's browser trusts. */
export async function openBotSession(bot: App, keyFile: Blob, fingerprint: string): Promise<BotSession> {
  const { worker, bindMethod } = startWorker();
  try {
    await bindMethod('signIn')(bot.id, keyFile, fingerprint);
  } catch (e) {
    worker.terminate();
    throw e;
  }
  return {
    bot, close: () => worker.terminate(), callIdentity: bindMethod('callIdentity'), callMessaging: bindMethod('callMessaging'),
    approveIntegration: bindMethod('approveIntegration'), listSpaces: bindMethod('listSpaces'),
  };
}
