// What the tests need and browsers have themselves: private keys from a recorded
// session, and ML-KEM, which Node's WebCrypto has not yet.

import { sha3_256, sha3_512, shake256 } from '@noble/hashes/sha3.js';
import { concat, integer } from '../bytes';
import type { Bytes } from '../bytes';
import { hybridRecipient, p256Recipient } from '../kem';
import type { Recipient } from '../kem';

export const unhex = (text: string) => new Uint8Array(text.match(/../g)?.map((b) => parseInt(b, 16)) ?? []) as Bytes;

const q = 3329;
const k = 3;

const bitsOf = (bytes: Uint8Array) => (n: number) => (bytes[n >> 3]! >> (n & 7)) & 1;

/** Polynomials of 256 coefficients, each of so many bits (FIPS 203, algorithm 6), decompressed (4.8). */
function polynomials(bytes: Uint8Array, bits: number): number[][] {
  const bit = bitsOf(bytes);
  return Array.from({ length: (8 * bytes.length) / (256 * bits) }, (_, p) => Array.from({ length: 256 }, (_, i) => {
    let value = 0;
    for (let j = 0; j < bits; j++) value |= bit((256 * p + i) * bits + j) << j;
    return Math.floor((value * q + (1 << (bits - 1))) / (1 << bits));
  }));
}

/** Decapsulation of ML-KEM-768 for ciphertexts that are whole (FIPS 203, algorithms 13, 15 and 18, without the check by encrypting again, and without NTT). */
export function decapsulate(seed: Bytes, encapsulationKey: Bytes, ciphertext: Bytes): Bytes {
  const sigma = sha3_512(concat(seed.slice(0, 32), integer(k, 1))).slice(32);
  const noise = Array.from({ length: k }, (_, n) => {
    const bit = bitsOf(shake256(concat(sigma, integer(n, 1)), { dkLen: 128 }));
    return Array.from({ length: 256 }, (_, i) => bit(4 * i) + bit(4 * i + 1) - bit(4 * i + 2) - bit(4 * i + 3));
  });
  const u = polynomials(ciphertext.slice(0, 960), 10);
  const w = polynomials(ciphertext.slice(960), 4)[0]!;
  noise.forEach((s, n) => s.forEach((a, i) => u[n]!.forEach((b, j) => { w[(i + j) % 256]! -= i + j < 256 ? a * b : -a * b; })));
  const message = new Uint8Array(32);
  w.forEach((c, i) => {
    const positive = ((c % q) + q) % q;
    if (positive > q / 4 && positive < (3 * q) / 4) message[i >> 3]! |= 1 << (i & 7);
  });
  return sha3_512(concat(message, sha3_256(encapsulationKey))).slice(0, 32);
}

/** A private key as crypto/hpke of Go writes it. */
export async function recipient(suite: number, privateKey: Bytes, publicKey: Bytes): Promise<Recipient> {
  if (suite === 2) {
    const pkcs8 = concat(unhex('3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420'), privateKey);
    return p256Recipient(await crypto.subtle.importKey('pkcs8', pkcs8, { name: 'ECDH', namedCurve: 'P-256' }, false, ['deriveBits']), publicKey);
  }
  const expanded = shake256(privateKey, { dkLen: 96 });
  const curveKey = await crypto.subtle.importKey('pkcs8', concat(unhex('302e020100300506032b656e04220420'), expanded.slice(64)), 'X25519', false, ['deriveBits']);
  return hybridRecipient(async (enc) => decapsulate(expanded.slice(0, 64), publicKey.slice(0, 1184), enc), curveKey, publicKey);
}

