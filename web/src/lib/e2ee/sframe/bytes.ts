/** Bytes that WebCrypto accepts. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** Joins byte strings in a new buffer of exactly their length. */
export function concatBytes(parts: readonly ArrayLike<number>[]): Bytes {
  const out = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

/** Encodes a safe integer in big-endian order. */
export function encodeInteger(value: number, length: number): Bytes {
  const out = new Uint8Array(length);
  for (let i = length - 1; value > 0 && i >= 0; i--, value = Math.floor(value / 256)) out[i] = value % 256;
  return out;
}

export function decodeHex(hex: string): Bytes {
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}
