import type { Vault } from '../account/vault.js';
import type { Content } from './message.js';
export declare const maxOutboxEntries = 200;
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
}
/** Runs work while no other tab runs any under the same lock. */
export type Lock = <T>(work: () => Promise<T>) => Promise<T>;
/** Every method returns the entries, oldest first. */
export declare class OutboxStore {
    private readonly vault;
    private readonly lock;
    constructor(vault: Vault, lock: Lock);
    list(): Promise<OutboxEntry[]>;
    add(entry: OutboxEntry): Promise<OutboxEntry[]>;
    setError(id: string, error: string, reason?: string, subject?: string): Promise<OutboxEntry[]>;
    remove(id: string): Promise<OutboxEntry[]>;
    private readDevice;
    private read;
    private modify;
}
