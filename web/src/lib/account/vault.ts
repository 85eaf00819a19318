// The local store of an account. It is in IndexedDB, the only storage that holds non-extractable keys.

import { Failure } from '../api';
import { encryptVault } from './encryptedvault';
import type { FindLockKey, RecordStore } from './encryptedvault';
import type { Contents, Vault } from './vaultrecords';

export type { Vault };

const store = 'account';
/** WebKit can leave a request unanswered, as when a page that it has suspended holds a transaction. */
const timeoutMs = 10_000;

/** The vault of this origin. Without IndexedDB, as in some private windows, it lasts as long as the page. */
export async function openVault(database = 'sotto', findLockKey?: FindLockKey): Promise<Vault> {
  try {
    return withMemoryFallback(encryptVault(openRecords(await openDatabase(database)), findLockKey));
  } catch {
    return memory();
  }
}

function openDatabase(name: string): Promise<IDBDatabase> {
  const request = indexedDB.open(name, 1); // an open tab of an earlier release would block a higher version
  request.onupgradeneeded = () => request.result.createObjectStore(store);
  return settled(request);
}

function settled<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    setTimeout(reject, timeoutMs, 'timeout');
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function openRecords(first: IDBDatabase): RecordStore {
  let connection = Promise.resolve(first);
  let stalledUntil = 0; // so that a sequence of operations waits only once
  // WebKit closes the connections of a page in the background, not always with an event. Every operation is safe to repeat.
  const useDatabase = <T>(operate: (db: IDBDatabase) => Promise<T>): Promise<T> => {
    if (Date.now() < stalledUntil) return Promise.reject(new Failure('browser_storage', 'timeout'));
    const used = connection;
    return used.then(operate).catch(() => {
      if (connection === used) connection = used.then((db) => db.close(), () => undefined).then(() => openDatabase(first.name));
      return connection.then(operate);
    }).catch((e: unknown) => {
      if (e === 'timeout') stalledUntil = Date.now() + 3 * timeoutMs;
      throw new Failure('browser_storage', String(e));
    });
  };
  const transact = (change: (s: IDBObjectStore) => void) => useDatabase((db) => new Promise<void>((resolve, reject) => {
    const transaction = db.transaction(store, 'readwrite', { durability: 'strict' });
    change(transaction.objectStore(store));
    setTimeout(reject, timeoutMs, 'timeout');
    transaction.oncomplete = () => resolve();
    transaction.onabort = () => reject(transaction.error);
  }));
  return {
    get: (name) => useDatabase((db) => settled(db.transaction(store).objectStore(store).get(name))),
    write: (name, value, remove) => transact((s) => {
      if (value !== undefined) s.put(value, name);
      for (const other of remove) s.delete(other);
    }),
    move: (from, to, value) => transact((s) => {
      const [source, target] = [s.count(from), s.count(to)];
      target.onsuccess = () => {
        if (source.result > 0 && target.result === 0) s.put(value, to);
        s.delete(from);
      };
    }),
  };
}

/** Some private windows store text but no keys. */
function withMemoryFallback(vault: Vault): Vault {
  const refused = memory();
  return {
    get: async (name) => (await refused.get(name)) ?? vault.get(name),
    put: (name, value) => vault.put(name, value).then(() => refused.delete(name), () => refused.put(name, value)),
    delete: async (name) => {
      await refused.delete(name);
      await vault.delete(name);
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
