// Encrypts the records of the vault with AES-GCM, each under a new non-extractable key
// (docs/policy.md says what that protects against). The key is part of the record, so one
// write replaces both, and tabs never have to agree on a key.

import { base64url, fromBase64, utf8 } from './bytes';
import type { Bytes } from './bytes';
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
interface EncryptedRecord { readonly key: CryptoKey; readonly iv: Bytes; readonly data: ArrayBuffer; readonly keys: readonly CryptoKey[] }

/** The trust roots are public, and the outbox encrypts itself. */
const isStoredAsIs = (name: keyof Contents): boolean => name === 'trust' || name === 'outbox';

// With a name of its own, an encrypted record looks like none to a page of an earlier release.
const encryptedName = (name: string): string => `encrypted ${name}`;

async function encryptRecord(name: string, value: unknown): Promise<EncryptedRecord> {
  const keys: CryptoKey[] = [];
  const text = JSON.stringify(value, (_, member: unknown) => {
    if (member instanceof CryptoKey) return { $key: keys.push(member) - 1 };
    return member instanceof Uint8Array ? { $bytes: base64url(new Uint8Array(member)) } : member;
  });
  const key = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
  const iv = crypto.getRandomValues(new Uint8Array(12));
  return { key, iv, keys, data: await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: utf8(name) }, key, utf8(text)) };
}

async function decryptRecord(name: string, { key, iv, data, keys }: EncryptedRecord): Promise<unknown> {
  const text = new TextDecoder().decode(await crypto.subtle.decrypt({ name: 'AES-GCM', iv, additionalData: utf8(name) }, key, data));
  return JSON.parse(text, (_, member: { $key?: number; $bytes?: string } | null) => {
    if (typeof member?.$key === 'number') return keys[member.$key];
    return typeof member?.$bytes === 'string' ? fromBase64(member.$bytes) : member;
  });
}

/** Returns a vault that also encrypts the plaintext records of earlier releases when it reads them. */
export function encryptVault(records: RecordStore): Vault {
  async function read(name: keyof Contents): Promise<unknown> {
    const plaintext = await records.get(name);
    if (isStoredAsIs(name)) return plaintext;
    // If that fails, as on a full disk, the plaintext record still serves.
    if (plaintext !== undefined) await records.move(name, encryptedName(name), await encryptRecord(name, plaintext)).catch(() => undefined);
    const record = await records.get(encryptedName(name)) as EncryptedRecord | undefined;
    if (!record) return plaintext && records.get(name);
    return decryptRecord(name, record).catch(() => undefined); // a damaged record must not prevent a new sign-in
  }
  return {
    get: <K extends keyof Contents>(name: K) => read(name) as Promise<Contents[K] | undefined>,
    put: async (name, value) => (isStoredAsIs(name) ? records.write(name, value, []) : records.write(encryptedName(name), await encryptRecord(name, value), [name])),
    delete: (name) => records.write(name, undefined, [name, encryptedName(name)]),
  };
}
