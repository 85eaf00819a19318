// A tab's encrypted copy of a meeting's whiteboard. Guests have no vault, so it has a key and a database of its own.

import { base64url, fromBase64 } from '../account/bytes';
import { CacheStore } from '../account/cachestore';
import type { Vault } from '../account/vaultrecords';
import type { State } from '../meeting/state';
import type { Records } from '../offline/records';
import { createId } from './element';
import type { MeetingChannel } from './meetingchannel';
import { hasTabKey, readTabKey, writeTabKey } from './tabkey';
import type { TabKey } from './tabkey';

const databasePrefix = 'sotto-board-';
const maxDatabaseAgeMs = 24 * 3600_000;
const renewalIntervalMs = 2000;

const createKey = (): TabKey => ({ database: `${databasePrefix}${Date.now()}-${createId()}`, secret: base64url(crypto.getRandomValues(new Uint8Array(32))), hasSecrets: false });

/** Deletes the databases that closed tabs have left. */
async function deleteOldDatabases(own: string): Promise<void> {
  for (const { name = '' } of await indexedDB.databases()) {
    if (name !== own && name.startsWith(databasePrefix) && Date.now() - parseInt(name.slice(databasePrefix.length)) > maxDatabaseAgeMs) indexedDB.deleteDatabase(name);
  }
}

export class TabRecords implements Records {
  private readonly channel: MeetingChannel;
  private readonly getState: () => State;
  private readonly key: TabKey;
  private readonly store: CacheStore;
  private readonly renewal = setInterval(() => this.renewKey(), renewalIntervalMs);
  private meeting: State;
  private isUsed = false;
  private isClosed = false;

  constructor(channel: MeetingChannel, getState: () => State) {
    this.channel = channel;
    this.getState = getState;
    this.meeting = getState();
    this.key = readTabKey(this.meeting) ?? createKey();
    channel.hasSecrets ||= this.key.hasSecrets;
    const vault = { get: async () => ({ device: '', key: fromBase64(this.key.secret) }) } as unknown as Vault;
    this.store = new CacheStore(vault, (work) => work(), this.key.database);
    deleteOldDatabases(this.key.database).catch(() => undefined); // they are unreadable without their keys
  }

  listNames(prefix: string): Promise<string[]> {
    return this.store.listNames('', prefix);
  }

  read(name: string): Promise<string> {
    return this.store.read('', name);
  }

  async write(name: string, text: string): Promise<void> {
    if (this.isClosed) return;
    if (!this.isUsed) writeTabKey(this.meeting, this.key);
    this.isUsed = true;
    this.channel.hasSecrets ||= !this.channel.isUnencrypted;
    this.renewKey();
    await this.store.write('', name, text);
  }

  /** Erases the copy, unless the connection has failed and the user may join again. */
  close(): void {
    this.isClosed = true;
    clearInterval(this.renewal);
    const { screen, over } = this.getState();
    if (screen === 'over' && over === 'failed') return;
    writeTabKey(this.meeting, null);
    try {
      indexedDB.deleteDatabase(this.key.database);
    } catch { /* a browser that refuses storage has no copy */ }
  }

  /** A key that a sign-out or a wipe has erased stays erased. */
  private renewKey(): void {
    const state = this.getState();
    if (state.link === 'open' && state.room === this.meeting.room && state.breakout === this.meeting.breakout) this.meeting = state;
    if (this.isUsed && hasTabKey(this.meeting)) writeTabKey(this.meeting, { ...this.key, hasSecrets: this.channel.hasSecrets });
  }
}
