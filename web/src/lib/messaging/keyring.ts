// The keys of spaces. In the web client this runs in the account worker: the page sends content in
// and gets content back.

import type { Kms } from '../account/kms';
import { Failure, failureOf } from '../api';
import { deriveAgendaKey, deriveContentKey, open, seal } from './envelope';
import type { Context, Plaintext } from './envelope';
import { allowsKey, restrictPlaintext } from './source';
import type { KeyOrigin } from './source';
import type { Sealed } from './wire';

const maxCachedKeys = 4096;

interface ContentKey { resource: string; key: CryptoKey; origin: KeyOrigin }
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
    const key = (await this.findKey(context))?.key;
    if (!key) throw new Failure('forbidden', 'the KMS does not release the key for this space');
    return { key: context.key, data: await seal(key, context, content) };
  }

  /** Returns null for unreadable content, and fails only if the KMS cannot be asked. */
  async open(context: Omit<Context, 'key'>, sealed: Sealed): Promise<Plaintext | null> {
    const whole = { ...context, key: sealed.key };
    const found = await this.findKey(whole);
    return found && restrictPlaintext(await open(found.key, whole, sealed.data), found.origin);
  }

  private async findKey(context: Context): Promise<ContentKey | null> {
    const { key: uri, resource, scope = '' } = context;
    const host = /^(kms:\/\/[a-z0-9.-]+\/)keys\/[0-9a-f-]{36}$/.exec(uri)?.[1];
    if (!host || !resource.startsWith(host)) return null;
    const kms = await this.connect();
    const cache = this.caches.get(kms) ?? new Map<string, Promise<ContentKey>>();
    this.caches.set(kms, cache);
    let pending = cache.get(scope + uri);
    if (!pending) {
      if (cache.size >= maxCachedKeys) cache.clear();
      pending = kms.derivationKey(uri).then(async ({ resourceUri, key, origin = {} }) => ({ resource: resourceUri, origin, key: await deriveContentKey(scope ? await deriveAgendaKey(key) : key) }));
      cache.set(scope + uri, pending);
    }
    try {
      const found = await pending;
      return found.resource === resource && allowsKey(context, found.origin) ? found : null;
    } catch (e) {
      cache.delete(scope + uri);
      if (['forbidden', 'bad_request'].includes(failureOf(e).code)) return null;
      throw e;
    }
  }
}
