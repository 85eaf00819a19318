// The keys of spaces. In the web client this runs in the account worker: the page sends content in
// and gets content back.

import type { Kms } from '../account/kms';
import { Failure, failureOf } from '../api';
import { deriveContentKey, open, seal } from './envelope';
import type { Context, Plaintext } from './envelope';
import type { Sealed } from './wire';

const maxCachedKeys = 4096;

interface ContentKey { resource: string; key: CryptoKey }
type KeySource = Pick<Kms, 'derivationKey'>;

export class Keyring {
  private readonly connect: () => Promise<KeySource>;
  /** Each sign-in has its own KMS client, so that no key outlives it. */
  private readonly caches = new WeakMap<KeySource, Map<string, Promise<ContentKey>>>();

  constructor(connect: () => Promise<KeySource>) {
    this.connect = connect;
  }

  /** Encrypts content under the key that the context names. */
  async seal(context: Context, content: object): Promise<Sealed> {
    const key = await this.findKey(context);
    if (!key) throw new Failure('forbidden', 'the KMS does not release the key for this space');
    return { key: context.key, data: await seal(key, context, content) };
  }

  /** Returns null for unreadable content, and fails only if the KMS cannot be asked. */
  async open(context: Omit<Context, 'key'>, sealed: Sealed): Promise<Plaintext | null> {
    const whole = { ...context, key: sealed.key };
    const key = await this.findKey(whole);
    return key && open(key, whole, sealed.data);
  }

  private async findKey({ key: uri, resource }: Context): Promise<CryptoKey | null> {
    const host = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(uri)?.[1];
    if (!host || !resource.startsWith(host)) return null;
    const kms = await this.connect();
    const cache = this.caches.get(kms) ?? new Map<string, Promise<ContentKey>>();
    this.caches.set(kms, cache);
    let pending = cache.get(uri);
    if (!pending) {
      if (cache.size >= maxCachedKeys) cache.clear();
      pending = kms.derivationKey(uri).then(async ({ resourceUri, key }) => ({ resource: resourceUri, key: await deriveContentKey(key) }));
      cache.set(uri, pending);
    }
    try {
      const found = await pending;
      return found.resource === resource ? found.key : null;
    } catch (e) {
      cache.delete(uri);
      if (['forbidden', 'bad_request'].includes(failureOf(e).code)) return null;
      throw e;
    }
  }
}
