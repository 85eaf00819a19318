// What this browser keeps of an account, in IndexedDB: there alone can keys be
// kept that nobody can read.

import type { StoredOutbox } from '../messaging/outboxstore';
import type { Device } from './device';
import type { Known } from './trust';
import type { Kept } from './agent';

export interface Contents {
  device: Device;
  trust: Known;
  session: Kept;
  signIn: Device; // the key of an unfinished sign-in
  outbox: StoredOutbox;
}

export interface Vault {
  get<K extends keyof Contents>(name: K): Promise<Contents[K] | undefined>;
  put<K extends keyof Contents>(name: K, value: Contents[K]): Promise<void>;
  delete(name: keyof Contents): Promise<void>;
}

const store = 'account';

/** The vault of this origin. Without IndexedDB, as in some private windows, it lasts as long as the page. */
export async function openVault(database = 'sotto'): Promise<Vault> {
  try {
    const request = indexedDB.open(database, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(store);
    return stored(await settled(request));
  } catch {
    return memory();
  }
}

function settled<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function stored(db: IDBDatabase): Vault {
  const write = (change: (s: IDBObjectStore) => void) => new Promise<void>((resolve, reject) => {
    const transaction = db.transaction(store, 'readwrite', { durability: 'strict' });
    change(transaction.objectStore(store));
    transaction.oncomplete = () => resolve();
    transaction.onabort = () => reject(transaction.error);
  });
  const refused = memory(); // some private windows keep texts, but no keys
  return {
    get: async (name) => (await refused.get(name)) ?? settled(db.transaction(store).objectStore(store).get(name)),
    put: (name, value) => write((s) => s.put(value, name)).then(() => refused.delete(name), () => refused.put(name, value)),
    delete: async (name) => {
      await refused.delete(name);
      await write((s) => s.delete(name));
    },
  };
}

export function memory(): Vault {
  const all: Partial<Contents> = {};
  return {
    get: async (name) => all[name],
    put: async (name, value) => { all[name] = value; },
    delete: async (name) => { delete all[name]; },
  };
}
