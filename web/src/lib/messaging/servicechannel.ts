// The encrypted request channel to plaintext services (docs/reference/messaging-services.md).

import { random } from '../account/device';
import { Failure, convertRefusal } from '../api';
import type { Messaging } from '../schema';
import type { Services } from './services';
import { hasCode, retry } from './transport';
import type { Problem } from './wire';

// A service accepts a channel for 12 hours, and a request for five minutes.
const channelLifetimeMs = (12 * 60 - 5) * 60_000;

/** The KMS types of the services whose requests no other service may read. */
const reservations: Partial<Record<string, string>> = { assistant: 'summarizer', caldav: 'caldav' };

interface Channel { resource: string; key: string; createdAt: number }

/** Calls the services that the organization has consented to. The appliance can read neither request nor response. */
export class ServiceChannel {
  private readonly services: Services;
  private readonly scope: 'agenda' | undefined;
  /** By the type for which they are reserved. */
  private readonly channels = new Map<string | undefined, Promise<Channel>>();

  /** A service that gets only agenda keys needs that scope. */
  constructor(services: Services, scope?: 'agenda') {
    this.scope = scope;
    this.services = services;
  }

  /** Returns the names of the services that have consent and are running. */
  async list(): Promise<readonly string[]> {
    return (await this.services.transport.call<Messaging['Services']>('GET', '/services')).services;
  }

  /** Runs an operation. It is repeated while the service is unavailable, so it must be idempotent. */
  call<T>(service: string, operation: string, input: object): Promise<T> {
    const attempt = (): Promise<T> => this.attempt<T>(service, operation, input);
    return retry(() => attempt().catch((e: unknown) => (hasCode(e, 'stale_channel') ? attempt() : Promise.reject(e))));
  }

  private async attempt<T>(service: string, operation: string, input: object): Promise<T> {
    const { transport, backend: { keyring, account } } = this.services;
    const reservedFor = reservations[service];
    const pending = this.channels.get(reservedFor) ?? this.createChannel(reservedFor);
    this.channels.set(reservedFor, pending);
    const discard = (): void => { if (this.channels.get(reservedFor) === pending) this.channels.delete(reservedFor); };
    const { resource, key, createdAt } = await pending.catch((e: unknown) => {
      discard();
      throw e;
    });
    try {
      const ageMs = Date.now() - createdAt; // unlike performance.now(), it advances while the device sleeps
      if (ageMs < 0 || ageMs > channelLifetimeMs) throw new Failure('stale_channel');
      const id = random();
      const context = { scope: this.scope, resource, key, sender: account, message: `${service}/${id}` };
      const content = await keyring.seal({ ...context, purpose: 'request' }, { operation, age: Math.floor(ageMs / 1000), input });
      const { data } = await transport.attempt<Messaging['ServiceResponse']>('POST', `/services/${encodeURIComponent(service)}/requests`, { id, content });
      const result = await keyring.open({ ...context, purpose: 'response' }, { key, data }) as { output?: T; error?: Problem } | null;
      if (!result) throw new Failure('sealed', `the response of ${service} fails authentication`);
      if (result.error) throw convertRefusal(result.error);
      return result.output as T;
    } catch (e) {
      if (hasCode(e, 'stale_channel')) discard();
      throw e;
    }
  }

  private async createChannel(reservedFor: string | undefined): Promise<Channel> {
    const { uri, currentKeyUri = '' } = await this.services.backend.kms.createResource({ moderated: true, count: 1, reservedFor });
    return { resource: uri, key: currentKeyUri, createdAt: Date.now() };
  }
}
