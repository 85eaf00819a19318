// SFrame (RFC 9605) with cipher suite 4, AES_128_GCM_SHA256_128, on WebCrypto.

import { type Bytes, concatBytes, encodeInteger } from './bytes';

const SUITE = 4;
const KEY_BITS = 128;
const NONCE_LENGTH = 12;

export interface Header {
  readonly kid: number;
  readonly counter: number;
  /** The encoded length in bytes. */
  readonly length: number;
}

/** Encodes an SFrame header (RFC 9605 §4.3). */
export function encodeHeader(kid: number, counter: number): Bytes {
  const kidLength = measureField(kid);
  const counterLength = measureField(counter);
  const config = (kidLength ? 7 + kidLength : kid) << 4 | (counterLength ? 7 + counterLength : counter);
  return concatBytes([[config], encodeInteger(kid, kidLength), encodeInteger(counter, counterLength)]);
}

/** Returns the number of bytes that a value takes after the config byte. */
function measureField(value: number): number {
  if (value < 8) return 0;
  let length = 1;
  while (value >= 256 ** length) length++;
  return length;
}

/** Parses an SFrame header; null if it is truncated or holds a value of 2^53 or more. */
export function parseHeader(data: Uint8Array): Header | null {
  const config = data[0];
  if (config === undefined) return null;
  let length = 1;
  const readField = (bits: number): number => {
    if (bits < 8) return bits;
    let value = 0;
    for (let i = 7; i < bits; i++) value = value * 256 + (data[length++] ?? NaN);
    return value;
  };
  const kid = readField(config >> 4);
  const counter = readField(config & 15);
  return Number.isSafeInteger(kid) && Number.isSafeInteger(counter) ? { kid, counter, length } : null;
}

/** Imports a base key as non-extractable and zeroizes the argument. */
export function importBaseKey(raw: Bytes): Promise<CryptoKey> {
  const key = crypto.subtle.importKey('raw', raw, 'HKDF', false, ['deriveKey', 'deriveBits']);
  raw.fill(0); // importKey copies its input before it returns
  return key;
}

/** The key and salt of one KID. */
export class FrameKey {
  private readonly kid: number;
  private readonly key: CryptoKey;
  private readonly salt: Bytes;

  private constructor(kid: number, key: CryptoKey, salt: Bytes) {
    this.kid = kid;
    this.key = key;
    this.salt = salt;
  }

  /** Derives the key and salt (RFC 9605 §4.4.2). */
  static async derive(baseKey: CryptoKey, kid: number): Promise<FrameKey> {
    const buildParameters = (label: string): HkdfParams => ({
      name: 'HKDF',
      hash: 'SHA-256',
      salt: new Uint8Array(0),
      info: concatBytes([new TextEncoder().encode(label), encodeInteger(kid, 8), encodeInteger(SUITE, 2)]),
    });
    const [key, salt] = await Promise.all([
      crypto.subtle.deriveKey(buildParameters('SFrame 1.0 Secret key '), baseKey, { name: 'AES-GCM', length: KEY_BITS }, false, ['encrypt', 'decrypt']),
      crypto.subtle.deriveBits(buildParameters('SFrame 1.0 Secret salt '), baseKey, 8 * NONCE_LENGTH),
    ]);
    return new FrameKey(kid, key, new Uint8Array(salt));
  }

  /** Returns the header, ciphertext and tag. The caller never uses a counter twice. */
  async encrypt(counter: number, metadata: Bytes, plaintext: Bytes): Promise<Bytes> {
    const header = encodeHeader(this.kid, counter);
    const encrypted = await crypto.subtle.encrypt(this.buildParameters(counter, header, metadata), this.key, plaintext);
    return concatBytes([header, new Uint8Array(encrypted)]);
  }

  /** Decrypts an SFrame ciphertext that starts with `header`; null if authentication fails. */
  async decrypt(header: Header, metadata: Bytes, ciphertext: Bytes): Promise<Bytes | null> {
    const parameters = this.buildParameters(header.counter, ciphertext.subarray(0, header.length), metadata);
    try {
      return new Uint8Array(await crypto.subtle.decrypt(parameters, this.key, ciphertext.subarray(header.length)));
    } catch {
      return null;
    }
  }

  private buildParameters(counter: number, header: Bytes, metadata: Bytes): AesGcmParams {
    const iv = encodeInteger(counter, NONCE_LENGTH);
    for (let i = 0; i < NONCE_LENGTH; i++) iv[i]! ^= this.salt[i]!;
    return { name: 'AES-GCM', iv, additionalData: concatBytes([header, metadata]) };
  }
}
