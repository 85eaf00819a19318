// Stores unsent messages in the account's vault, as one record under a key that cannot be exported.
// A space's own key would not do: it cannot be fetched offline, and may rotate before the send.

import { utf8 } from '../account/bytes';
import type { Vault } from '../account/vault';
import { Failure } from '../api';
import type { Content } from './message';

export const maxOutboxEntries = 200;

/** A message that the appliance has not acknowledged. */
export interface OutboxEntry {
  /** The ID that the stored message will have. */
  readonly id: string;
  /** The ID of the space. */
  readonly space: string;
  /** The sequence number of the message that it replies to, or 0. */
  readonly thread: number;
  /** The content to encrypt. */
  readonly content: Content;
  /** The error code of a refusal. Such a message waits for `retry` or `discard`. */
  readonly error: string;
  /** @internal A more specific code than `error`. */
  readonly reason?: string;
  /** @internal What the reason concerns. */
  readonly subject?: string;
}

/** Runs work while no other tab runs any under the same lock. */
export type Lock = <T>(work: () => Promise<T>) => Promise<T>;

/** Every method returns the entries, oldest first. */
export class OutboxStore {
  private readonly vault: Vault;
  private readonly lock: Lock;

  constructor(vault: Vault, lock: Lock) {
    this.vault = vault;
    this.lock = lock;
  }

  list(): Promise<OutboxEntry[]> {
    return this.lock(async () => this.read(await this.readDevice()));
  }

  add(entry: OutboxEntry): Promise<OutboxEntry[]> {
    return this.modify((entries) => {
      if (entries.some(({ id }) => id === entry.id)) return entries;
      if (entries.length >= maxOutboxEntries) throw new Failure('outbox_full');
      return [...entries, entry];
    });
  }

  setError(id: string, error: string, reason?: string, subject?: string): Promise<OutboxEntry[]> {
    return this.modify((entries) => entries.map((entry) => (entry.id === id ? { ...entry, error, reason, subject } : entry)));
  }

  remove(id: string): Promise<OutboxEntry[]> {
    return this.modify((entries) => entries.filter((entry) => entry.id !== id));
  }

  private async readDevice(): Promise<string> {
    const session = await this.vault.get('session');
    if (!session) throw new Failure('unauthorized');
    return session.grant.device.id;
  }

  private async read(device: string): Promise<OutboxEntry[]> {
    const stored = await this.vault.get('outbox');
    if (stored?.device !== device) return [];
    const plaintext = await crypto.subtle.decrypt({ name: 'AES-GCM', iv: stored.iv }, stored.key, stored.data);
    return JSON.parse(new TextDecoder().decode(plaintext)) as OutboxEntry[];
  }

  private modify(change: (entries: OutboxEntry[]) => OutboxEntry[]): Promise<OutboxEntry[]> {
    return this.lock(async () => {
      const device = await this.readDevice();
      const entries = change(await this.read(device));
      if (entries.length === 0) {
        await this.vault.delete('outbox');
        return entries;
      }
      const key = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
      const iv = crypto.getRandomValues(new Uint8Array(12));
      await this.vault.put('outbox', { device, key, iv, data: await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, key, utf8(JSON.stringify(entries))) });
      return entries;
    });
  }
}
