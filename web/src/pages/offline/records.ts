import type { Account } from '../../lib/account/account';
import type { CacheStore } from '../../lib/account/cachestore';
import { OfflineCache, indexName } from '../../lib/offline/cache';
import type { BlobRecords } from '../../lib/offline/records';

/** Returns the cached records of the current sign-in. */
export function openRecords(account: Account): BlobRecords {
  const store = account.remote<CacheStore, keyof CacheStore>('cache');
  const { device } = account.state;
  return {
    listNames: (prefix) => store.listNames(device, prefix),
    read: (name) => store.read(device, name),
    write: (name, text) => store.write(device, name, text),
    readBlob: (name) => store.readBlob(device, name),
    writeBlob: (name, content) => store.write(device, name, content),
  };
}

/** A device that may not download content does not store it either. */
export function openCache(account: Account): OfflineCache {
  return new OfflineCache(openRecords(account), () => account.allows('messaging') && !account.state.restricted);
}

export function hasCachedSpaces(account: Account): Promise<boolean> {
  return openRecords(account).listNames(indexName).then((names) => names.length > 0, () => false);
}
