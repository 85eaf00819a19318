// Connects eDiscovery to the account worker, which holds the keys of its request channel.

import type { Backend } from '../../../lib/messaging/backend';
import { Directory } from '../../../lib/messaging/directory';
import type { Services } from '../../../lib/messaging/services';
import { Transport } from '../../../lib/messaging/transport';
import { account } from '../session';
import { Discovery } from './discovery';

export interface DiscoveryClient { readonly officer: string; readonly discovery: Discovery; readonly directory: Directory }

let cached: DiscoveryClient | undefined;

/** The client is reused while its account stays signed in, because each channel is a KMS resource. */
export async function connectDiscovery(): Promise<DiscoveryClient> {
  const officer = await account.do.accountName();
  if (cached?.officer === officer) return cached;
  const backend: Backend = {
    origin: location.origin, account: officer, agent: account.do, kms: account.keys,
    keyring: account.remote<Backend['keyring'], keyof Backend['keyring']>('keyring'),
    outbox: account.remote<Backend['outbox'], keyof Backend['outbox']>('outbox'),
  };
  const services: Services = { backend, transport: new Transport(backend), changed() {} };
  return cached = { officer, discovery: new Discovery(services), directory: new Directory(services) };
}
