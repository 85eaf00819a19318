// The private keys of a recorded session.

import { shake256 } from '@noble/hashes/sha3.js';
import { concat } from '../bytes';
import type { Bytes } from '../bytes';
import { hybridRecipient, p256Recipient } from '../kem';
import type { Recipient } from '../kem';

export const unhex = (text: string) => new Uint8Array(text.match(/../g)?.map((b) => parseInt(b, 16)) ?? []) as Bytes;

/** A private key as crypto/hpke of Go writes it. */
export async function recipient(suite: number, privateKey: Bytes, publicKey: Bytes): Promise<Recipient> {
  if (suite === 2) {
    const pkcs8 = concat(unhex('3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420'), privateKey);
    return p256Recipient(await crypto.subtle.importKey('pkcs8', pkcs8, { name: 'ECDH', namedCurve: 'P-256' }, false, ['deriveBits']), publicKey);
  }
  const expanded = shake256(privateKey, { dkLen: 96 });
  const curveKey = await crypto.subtle.importKey('pkcs8', concat(unhex('302e020100300506032b656e04220420'), expanded.slice(64)), 'X25519', false, ['deriveBits']);
  const latticeKey = await crypto.subtle.importKey('raw-seed' as 'raw', expanded.slice(0, 64), 'ML-KEM-768', false, ['decapsulateBits' as 'deriveBits']);
  return hybridRecipient(latticeKey, curveKey, publicKey);
}
