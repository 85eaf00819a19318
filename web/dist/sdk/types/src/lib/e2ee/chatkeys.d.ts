import type { Bytes } from '../account/bytes.js';
export type MessageKind = 'chat' | 'caption' | 'poll' | 'vote' | 'whiteboard';
export interface Opened {
    readonly fields: Record<string, unknown>;
    /** Identifies the ciphertext, to detect a replay. */
    readonly nonce: string;
}
/** Protects JSON objects as a session protects its chat. The caller validates them and detects replays. */
export interface ObjectCipher {
    /** Resolves to '' if the object is to be sent as plaintext. Rejects if nothing may be sent. */
    sealObject(kind: MessageKind, fields: object): Promise<string>;
    /** Resolves to null if the key is unknown, and rejects if the object is not authentic. */
    openObject(kind: MessageKind, sealed: string): Promise<Opened | null>;
    /** `live` is false for an object from the node's history. */
    acceptsPlaintext(live: boolean): Promise<boolean>;
}
export declare class ChatKeys {
    private readonly keys;
    private earlier;
    /** Takes the result of `serialize` from before a reload, unless the meeting has not reached those epochs and so is another one. */
    restore(pairs: Uint8Array, meetingEpoch: number): void;
    /** Returns the pairs of epoch and key. */
    serialize(): Bytes;
    /** Takes ownership of the key. An epoch's first key stays. */
    add(epoch: number, key: Uint8Array): void;
    /** Encrypts all keys for new members. */
    wrap(wrappingKey: Uint8Array): Promise<string>;
    /** Adds the wrapped keys of the epochs before the given one. Rejects if they are not authentic. */
    unwrap(wrappingKey: Uint8Array, wrapped: string, beforeEpoch: number): Promise<void>;
    seal(epoch: number, kind: MessageKind, fields: object): Promise<string>;
    /** Resolves to null if the epoch's key is unknown, and rejects if the message is not authentic. */
    open(kind: MessageKind, sealed: string): Promise<Opened | null>;
    erase(): void;
}
