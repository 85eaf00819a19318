// DHKEM(X25519, HKDF-SHA256) in JavaScript (RFC 9180 §4.1).

import { Dhkem, HkdfSha256Native, KemId, XCurveDhkemPrimitives, x25519 } from '@hpke/common';
import type { KemInterface } from '@hpke/common';

export function createKem(): KemInterface {
  const kdf = new HkdfSha256Native();
  const kem = new Dhkem(KemId.DhkemX25519HkdfSha256, new XCurveDhkemPrimitives('X25519', 32, x25519, kdf), kdf);
  return Object.assign(kem, { secretSize: 32, encSize: 32, publicKeySize: 32, privateKeySize: 32 });
}

export const derivePublicKey = async (privateKey: Uint8Array): Promise<Uint8Array> => x25519.getPublicKey(privateKey);
