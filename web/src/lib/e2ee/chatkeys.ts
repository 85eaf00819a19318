// The chat keys of a meeting, one per epoch, and the `sealed` field that they protect.

import { Reader, base64url, concat, fromBase64, hex, integer, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { parseObject } from './format';
import { aead } from './suite';

const keyBytes = 16;
const nonceBytes = 12;
const maxKeys = 1024;
const noData = new Uint8Array();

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

async function encrypt(key: Uint8Array, aad: Uint8Array, plaintext: Uint8Array): Promise<Bytes> {
  const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes));
  return concat(nonce, await aead.encrypt(key, nonce, aad, plaintext));
}

function parseKeys(pairs: Uint8Array): [epoch: number, key: Uint8Array][] {
  const keys: [number, Uint8Array][] = [];
  for (const reader = new Reader(pairs); reader.left > 0;) keys.push([reader.integer(4), reader.take(keyBytes)]);
  return keys;
}

export class ChatKeys {
  private readonly keys = new Map<number, Uint8Array>();
  private earlier = new Map<number, Uint8Array>(); // of this tab's previous session; never used to encrypt

  /** Takes the result of `serialize` from before a reload, unless the meeting has not reached those epochs and so is another one. */
  restore(pairs: Uint8Array, meetingEpoch: number): void {
    const keys = parseKeys(pairs);
    if (keys.every(([epoch]) => epoch <= meetingEpoch)) this.earlier = new Map(keys);
  }

  /** Returns the pairs of epoch and key. */
  serialize(): Bytes {
    return concat(...[...new Map([...this.earlier, ...this.keys])].slice(-maxKeys).flatMap(([epoch, key]) => [integer(epoch, 4), key]));
  }

  /** Takes ownership of the key. An epoch's first key stays. */
  add(epoch: number, key: Uint8Array): void {
    if (!this.keys.has(epoch)) this.keys.set(epoch, key);
    if (this.keys.size <= maxKeys) return;
    const oldest = Math.min(...this.keys.keys());
    this.keys.get(oldest)?.fill(0);
    this.keys.delete(oldest);
  }

  /** Encrypts all keys for new members. */
  async wrap(wrappingKey: Uint8Array): Promise<string> {
    const plaintext = this.serialize();
    const wrapped = await encrypt(wrappingKey, noData, plaintext);
    plaintext.fill(0);
    return base64url(wrapped);
  }

  /** Adds the wrapped keys of the epochs before the given one. Rejects if they are not authentic. */
  async unwrap(wrappingKey: Uint8Array, wrapped: string, beforeEpoch: number): Promise<void> {
    const outer = new Reader(fromBase64(wrapped));
    const plaintext = await aead.decrypt(wrappingKey, outer.take(nonceBytes), noData, outer.take(outer.left));
    for (const [epoch, key] of parseKeys(plaintext)) if (epoch < beforeEpoch) this.add(epoch, key);
    plaintext.fill(0);
  }

  async seal(epoch: number, kind: MessageKind, fields: object): Promise<string> {
    const key = this.keys.get(epoch);
    if (!key) throw new Error('e2ee: no chat key');
    const header = integer(epoch, 4);
    return base64url(concat(header, await encrypt(key, concat(header, utf8(kind)), utf8(JSON.stringify(fields)))));
  }

  /** Resolves to null if the epoch's key is unknown, and rejects if the message is not authentic. */
  async open(kind: MessageKind, sealed: string): Promise<Opened | null> {
    const reader = new Reader(fromBase64(sealed));
    const epoch = reader.integer(4);
    const nonce = reader.take(nonceBytes);
    const key = this.keys.get(epoch) ?? this.earlier.get(epoch);
    if (!key) return null;
    const plaintext = await aead.decrypt(key, nonce, concat(integer(epoch, 4), utf8(kind)), reader.take(reader.left));
    return { fields: parseObject(plaintext), nonce: hex(nonce) };
  }

  erase(): void {
    for (const keys of [this.keys, this.earlier]) {
      for (const key of keys.values()) key.fill(0);
      keys.clear();
    }
  }
}
