// The encrypted records of the offline cache, in the account worker. They have a database of their
// own, and their key is a record of the vault. This module imports only types, so that it loads on
// demand without splitting the worker.

import type { Vault } from './vaultrecords';

interface StoredRecord { readonly iv: Uint8Array<ArrayBuffer>; readonly data: ArrayBuffer }
type Lock = <T>(work: () => Promise<T>) => Promise<T>;

const storeName = 'records';
/** WebKit can leave a request unanswered, which would hold the lock for good. */
const timeoutMs = 10_000;
const encoder = new TextEncoder();

/** Each call names the sign-in that it is for, and fails if that has ended. Names are not encrypted. */
export class CacheStore {
  private readonly vault: Vault;
  private readonly lock: Lock;
  private readonly databaseName: string;
  private database: IDBDatabase | null = null;

  constructor(vault: Vault, lock: Lock, databaseName: string) {
    this.vault = vault;
    this.lock = lock;
    this.databaseName = databaseName;
  }

  listNames(device: string, prefix: string): Promise<string[]> {
    const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`);
    return this.useKey(device, async () => (await this.transact('readonly', (store) => store.getAllKeys(range))).map(String));
  }

  /** Returns '' for a missing or damaged record. */
  async read(device: string, name: string): Promise<string> {
    return new TextDecoder().decode(await this.decryptRecord(device, name));
  }

  async readBlob(device: string, name: string): Promise<Blob | null> {
    const plaintext = await this.decryptRecord(device, name);
    return plaintext ? new Blob([plaintext]) : null;
  }

  /** An empty text deletes the record. So does a failure, as on a full disk: the record is outdated. */
  async write(device: string, name: string, content: string | Blob): Promise<void> {
    const plaintext = typeof content === 'string' ? encoder.encode(content) : await content.arrayBuffer();
    return this.useKey(device, async (key) => {
      const deleteRecord = (): Promise<void> => this.transact('readwrite', (store) => store.delete(name));
      if (!content) return deleteRecord();
      const iv = crypto.getRandomValues(new Uint8Array(12));
      const data = await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: encoder.encode(name) }, key, plaintext);
      try {
        await this.transact('readwrite', (store) => store.put({ iv, data } satisfies StoredRecord, name));
      } catch (e) {
        await deleteRecord();
        throw e;
      }
    });
  }

  private decryptRecord(device: string, name: string): Promise<ArrayBuffer | undefined> {
    return this.useKey(device, async (key) => {
      const record = await this.transact<StoredRecord | undefined>('readonly', (store) => store.get(name));
      return record && crypto.subtle.decrypt({ name: 'AES-GCM', iv: record.iv, additionalData: encoder.encode(name) }, key, record.data).catch(() => undefined);
    });
  }

  private useKey<T>(device: string, work: (key: CryptoKey) => Promise<T>): Promise<T> {
    return this.lock(async () => {
      let stored = await this.vault.get('cache');
      if (stored?.device !== device) {
        if ((await this.vault.get('session'))?.grant.device.id !== device) throw new Error('cache: the sign-in has ended');
        stored = { device, key: crypto.getRandomValues(new Uint8Array(32)) };
        await this.transact('readwrite', (store) => store.clear());
        await this.vault.put('cache', stored);
      }
      return work(await crypto.subtle.importKey('raw', stored.key, 'AES-GCM', false, ['encrypt', 'decrypt']));
    });
  }

  /** Tries again on a new connection, because WebKit may close one without an event. */
  private transact<T>(mode: IDBTransactionMode, operate: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
    return this.attemptTransaction(mode, operate).catch(() => {
      this.database?.close();
      this.database = null;
      return this.attemptTransaction(mode, operate);
    });
  }

  private async attemptTransaction<T>(mode: IDBTransactionMode, operate: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
    this.database ??= await this.openDatabase();
    const transaction = this.database.transaction(storeName, mode);
    const request = operate(transaction.objectStore(storeName));
    // This saves a write a round trip, which a reload would cut off. In Chromium, a committed read
    // of over 64 KiB can complete before it has its result.
    if (mode === 'readwrite') transaction.commit();
    await new Promise((resolve, reject) => {
      setTimeout(reject, timeoutMs, 'timeout');
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    return request.result; // an exception in an event handler would leave the lock held
  }

  private openDatabase(): Promise<IDBDatabase> {
    return new Promise((resolve, reject) => {
      const request = indexedDB.open(this.databaseName, 1);
      request.onupgradeneeded = () => request.result.createObjectStore(storeName);
      setTimeout(reject, timeoutMs, 'timeout');
      request.onerror = () => reject(request.error);
      request.onsuccess = () => {
        const database = request.result;
        database.onversionchange = database.onclose = () => { // a tab is deleting it
          database.close();
          this.database = null;
        };
        resolve(database);
      };
    });
  }
}
