// Encrypts the records of the vault with AES-GCM, each under a new non-extractable key
// (docs/administer/policy.md says what that protects against). The key is part of the record, so one
// write replaces both, and tabs never have to agree on a key. With an application lock, the protected
// records are encrypted under its key instead, which is not stored.

import { base64url, fromBase64, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { protectedRecords } from './vaultrecords';
import type { Contents, Vault } from './vaultrecords';

/** A key-value store of anything that the browser can clone. */
export interface RecordStore {
  get(name: string): Promise<unknown>;
  /** Stores a value unless it is undefined, and removes other names, in one transaction. */
  write(name: string, value: unknown, remove: readonly string[]): Promise<void>;
  /** Deletes `from` and stores the value under `to`, unless `from` is gone or `to` exists. */
  move(from: string, to: string, value: unknown): Promise<void>;
}

/** `keys` are the CryptoKeys of the value. Being non-extractable, they cannot be serialized. */
interface EncryptedRecord { readonly key?: CryptoKey; readonly iv: Bytes; readonly data: ArrayBuffer; readonly keys: readonly CryptoKey[] }

/** Resolves to the key of the application lock, if there is one. */
export type FindLockKey = () => Promise<CryptoKey | undefined>;

/** The trust roots and the lock's record are not secret, and the outbox encrypts itself. */
const isStoredAsIs = (name: keyof Contents): boolean => name === 'trust' || name === 'lock' || name === 'outbox';

// With a name of its own, an encrypted record looks like none to a page of an earlier release.
const encryptedName = (name: string): string => `encrypted ${name}`;

async function encryptRecord(name: string, value: unknown, lockKey?: CryptoKey): Promise<EncryptedRecord> {
  const keys: CryptoKey[] = [];
  const text = JSON.stringify(value, (_, member: unknown) => {
    if (member instanceof CryptoKey) return { $key: keys.push(member) - 1 };
    return member instanceof Uint8Array || member instanceof ArrayBuffer ? { $bytes: base64url(new Uint8Array(member)) } : member;
  });
  const key = lockKey ?? await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
  const iv = crypto.getRandomValues(new Uint8Array(12));
  return { key: lockKey ? undefined : key, iv, keys, data: await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: utf8(name) }, key, utf8(text)) };
}

async function decryptRecord(name: string, { iv, data, keys }: EncryptedRecord, key?: CryptoKey): Promise<unknown> {
  if (!key) return undefined;
  const text = new TextDecoder().decode(await crypto.subtle.decrypt({ name: 'AES-GCM', iv, additionalData: utf8(name) }, key, data));
  return JSON.parse(text, (_, member: { $key?: number; $bytes?: string } | null) => {
    if (typeof member?.$key === 'number') return keys[member.$key];
    return typeof member?.$bytes === 'string' ? fromBase64(member.$bytes) : member;
  });
}

/** Returns a vault that also encrypts the plaintext records of earlier releases when it reads them. */
export function encryptVault(records: RecordStore, findLockKey?: FindLockKey): Vault {
  const findKey = async (name: keyof Contents): Promise<CryptoKey | undefined> => (protectedRecords.includes(name) ? findLockKey?.() : undefined);
  async function read(name: keyof Contents): Promise<unknown> {
    const lockKey = await findKey(name);
    const plaintext = await records.get(name);
    if (isStoredAsIs(name) && !lockKey) return plaintext;
    // If that fails, as on a full disk, the plaintext record still serves.
    if (plaintext !== undefined) await records.move(name, encryptedName(name), await encryptRecord(name, plaintext, lockKey)).catch(() => undefined);
    const record = await records.get(encryptedName(name)) as EncryptedRecord | undefined;
    if (!record) return plaintext && records.get(name);
    const key = record.key ?? lockKey ?? await findKey(name); // another tab may just have created the lock
    return decryptRecord(name, record, key).catch(() => undefined); // a damaged record must not prevent a new sign-in
  }
  return {
    get: <K extends keyof Contents>(name: K) => read(name) as Promise<Contents[K] | undefined>,
    put: async (name, value) => {
      const lockKey = await findKey(name);
      if (isStoredAsIs(name) && !lockKey) return records.write(name, value, [encryptedName(name)]);
      return records.write(encryptedName(name), await encryptRecord(name, value, lockKey), [name]);
    },
    delete: (name) => records.write(name, undefined, [name, encryptedName(name)]),
  };
}
