// Encrypts the content of spaces (docs/reference/messaging-api.md#encryption).

import { concat, fromBase64, integer, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';

const label = 'sotto messaging 1';
const paddingBlock = 128;
const nonceBytes = 12;
const tagBytes = 16;
const maxNesting = 64;

/** The associated data of a ciphertext, which opens in no other context. */
export interface Context {
  purpose: 'message' | 'title' | 'reactions' | 'upload' | 'request' | 'response' | 'preview' | 'whiteboard' | 'agenda' | 'calendar-connection' | 'calendar-report';
  /** Selects the agenda key of `key`, which is all that the calendar connector gets. */
  scope?: 'agenda';
  resource: string;
  key: string;
  sender: string;
  /** The message ID. For reactions it is the target's sender, a slash and its ID; for a service, its name, a slash and the request ID. */
  message?: string;
  thread?: number;
  revision?: number;
}

function encodeContext({ purpose, resource, key, sender, message = '', thread = 0, revision = 0 }: Context): Bytes {
  const fields = [label, purpose, resource, key, sender, message].map(utf8);
  return concat(...fields.flatMap((field) => [integer(field.length, 4), field]), integer(thread, 8), integer(revision, 8));
}

/** Derives the content key from a KMS key that was imported for HKDF. */
export function deriveContentKey(kmsKey: CryptoKey): Promise<CryptoKey> {
  const parameters = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(), info: utf8(`${label} content`) };
  return crypto.subtle.deriveKey(parameters, kmsKey, { name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
}

/** Derives the agenda key from a KMS key. Both are imported for HKDF. */
export async function deriveAgendaKey(kmsKey: CryptoKey): Promise<CryptoKey> {
  const parameters = { name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(), info: utf8('sotto agenda 1') };
  const derived = await crypto.subtle.deriveKey(parameters, kmsKey, { name: 'AES-GCM', length: 256 }, true, ['encrypt']);
  return crypto.subtle.importKey('raw', await crypto.subtle.exportKey('raw', derived), 'HKDF', false, ['deriveKey']);
}

function encodeContent(content: object): Bytes {
  const json = utf8(JSON.stringify(content));
  const padded = new Uint8Array(Math.ceil(json.length / paddingBlock) * paddingBlock).fill(0x20);
  padded.set(json);
  return padded;
}

/** The length of the content's ciphertext. */
export function measureSealed(content: object): number {
  return nonceBytes + encodeContent(content).length + tagBytes;
}

/** Returns the ciphertext in base64. */
export async function seal(key: CryptoKey, context: Context, content: object): Promise<string> {
  const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const ciphertext = await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: encodeContext(context) }, key, encodeContent(content));
  return btoa(Array.from(concat(iv, new Uint8Array(ciphertext)), (byte) => String.fromCharCode(byte)).join(''));
}

/** A decrypted JSON object, whose members have not been validated. */
export type Plaintext = Readonly<Record<string, unknown>>;

/** Accepts no more than the plaintext services can decode, so that no sender can hide a text from them. */
export function decodePlaintext(bytes: BufferSource): Plaintext | null {
  const json = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes); // a byte order mark stays, and is refused
  let content: unknown;
  try {
    content = JSON.parse(json);
  } catch {
    return null;
  }
  let depth = 0;
  for (const character of json.replace(/"(?:[^"\\]|\\.)*"/g, '')) {
    if ('[{'.includes(character) && ++depth > maxNesting) return null;
    if (']}'.includes(character)) depth--;
  }
  return typeof content === 'object' && !Array.isArray(content) ? content as Plaintext | null : null;
}

/** Returns null if the data fails authentication or holds no JSON object. */
export async function open(key: CryptoKey, context: Context, data: string): Promise<Plaintext | null> {
  try {
    const bytes = fromBase64(data);
    const parameters = { name: 'AES-GCM', iv: bytes.subarray(0, nonceBytes), additionalData: encodeContext(context) };
    return decodePlaintext(await crypto.subtle.decrypt(parameters, key, bytes.subarray(nonceBytes)));
  } catch {
    return null;
  }
}
