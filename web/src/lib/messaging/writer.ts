// Encrypts for one space under its current key, which only the KMS may name.

import type { Authorization } from '../account/kms';
import { Failure } from '../api';
import { Access } from './access';
import type { Context } from './envelope';
import { markResource } from './marks';
import type { Services } from './services';
import { hasCode } from './transport';
import { domainOf, resourceOf } from './wire';
import type * as wire from './wire';
import { isXmppContact } from './xmpp';

// Bounds how long an appliance that hides a removal can keep a sender on the old key.
const currentKeyLifetimeMs = 10_000;

export type WriteContext = Omit<Context, 'resource' | 'key' | 'sender'>;

/** The key to encrypt with, and the epoch that was read before it. */
interface SendingKey { uri: string; epoch: number; fetchedAt: number }

/** The account that an authorization of a space's resource is for. */
export function accountOf({ authId }: Authorization, space: wire.Space): string {
  return authId.includes('@') ? authId : `${authId}@${space.domain}`;
}

export class Writer {
  readonly access: Access;
  private readonly services: Services;
  private readonly space: wire.Space;
  private readonly repairMembers: () => Promise<unknown>;
  private current: SendingKey | null = null;
  private marked = false;

  constructor(services: Services, space: wire.Space, repairMembers: () => Promise<unknown>) {
    this.repairMembers = repairMembers;
    this.services = services;
    this.space = space;
    this.access = new Access(services, resourceOf(space));
  }

  /**
   * Returns a function that makes one attempt to encrypt and submit the content. It encrypts again
   * only if the key has changed, so that the server can recognize a repeated request.
   */
  prepare<T>(context: WriteContext, content: object, submit: (sealed: wire.Sealed, epoch: number) => Promise<T>): () => Promise<T> {
    const { keyring, account } = this.services.backend;
    let sealed: wire.Sealed | undefined;
    return async () => {
      const { uri, epoch } = await this.fetchSendingKey();
      if (sealed?.key !== uri) sealed = await keyring.seal({ ...context, resource: resourceOf(this.space), key: uri, sender: account }, content);
      try {
        return await submit(sealed, epoch);
      } catch (e) {
        if (hasCode(e, 'stale_epoch')) this.forgetKey();
        throw e;
      }
    };
  }

  /** Has the KMS fix the members of a direct space. Fails with `foreign_member` if it refuses. */
  async markDirect(): Promise<void> {
    if (!this.space.peer || this.marked) return;
    await markResource(this.services.backend, resourceOf(this.space), 'direct');
    this.marked = true;
  }

  forgetKey(): void {
    this.current = null;
  }

  /** Calling it early takes the requests for the key out of the next write. */
  async fetchSendingKey(): Promise<SendingKey> {
    const fetchedAt = Date.now(); // unlike performance.now(), it advances while the device sleeps
    if (this.current && Math.abs(fetchedAt - this.current.fetchedAt) < currentKeyLifetimeMs) return this.current;
    const { space, services: { transport, backend } } = this;
    if (space.peer && ![space.peer, backend.account].map(domainOf).includes(space.domain)) {
      throw new Failure('foreign_member', 'the KMS of a third organization holds the keys of this direct space');
    }
    const { epoch, members } = await transport.attempt<wire.Space>('GET', `/spaces/${space.id}`);
    const fetchResource = () => (space.peer ? this.access.fetchResource() : this.access.queryResource());
    let resource = await fetchResource();
    const hostedHere = space.domain === domainOf(backend.account);
    if (!space.peer && hostedHere && (resource.memberCount ?? 0) > members) {
      await this.repairMembers(); // a foreign member may have left; this removes it at the KMS, which rotates the key
      resource = await fetchResource();
    }
    const { authorizations, currentKeyUri = '' } = resource;
    if (space.peer && authorizations.some((a) => ![space.peer, backend.account].includes(accountOf(a, space)))) {
      throw new Failure('foreign_member', 'a third account has access to this direct space');
    }
    if (resource.services?.includes('xmpp') && !isXmppContact(space.peer ?? '')) {
      throw new Failure('foreign_member', 'the appliance conceals that this space has an XMPP contact');
    }
    await this.markDirect();
    this.current = { uri: currentKeyUri, epoch, fetchedAt };
    return this.current;
  }
}
