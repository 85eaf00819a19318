// The two KEMs of the channel (docs/reference/kms-protocol.md §3), on WebCrypto. Private
// keys cannot leave it: only what was agreed on does.

import { concat, integer, malformed, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { extractLabeled, expandLabeled } from './hkdf';
import { sha3x256 } from './keccak';

/** The private half of a key pair, as far as it is needed. */
export interface Recipient {
  readonly publicKey: Bytes;
  /** The secret that was encapsulated to the key. */
  decapsulate(enc: Bytes): Promise<Bytes>;
}

export interface Kem {
  readonly id: number; // RFC 9180 §7.1
  generate(): Promise<Recipient>;
  encapsulate(publicKey: Bytes): Promise<{ enc: Bytes; secret: Bytes }>;
}

// TypeScript does not know ML-KEM in WebCrypto yet.
interface Encapsulating {
  encapsulateBits(algorithm: 'ML-KEM-768', key: CryptoKey): Promise<{ sharedKey: ArrayBuffer; ciphertext: ArrayBuffer }>;
  decapsulateBits(algorithm: 'ML-KEM-768', key: CryptoKey, ciphertext: Bytes): Promise<ArrayBuffer>;
}

const { subtle } = crypto;
const lattice = subtle as unknown as Encapsulating;
const lattices = { name: 'ML-KEM-768' } as const;
const rawPublic = 'raw-public' as 'raw';

const agree = async (algorithm: 'ECDH' | 'X25519', privateKey: CryptoKey, other: CryptoKey) =>
  new Uint8Array(await subtle.deriveBits({ name: algorithm, public: other }, privateKey, 256));
const raw = async (key: CryptoKey, format: 'raw' = 'raw') => new Uint8Array(await subtle.exportKey(format, key));

/** DHKEM(P-256, HKDF-SHA256), RFC 9180 §4.1. */
export const p256: Kem = {
  id: 0x0010,
  async generate() {
    const pair = await subtle.generateKey(curve, false, ['deriveBits']);
    return p256Recipient(pair.privateKey, await raw(pair.publicKey));
  },
  async encapsulate(publicKey) {
    const [other, own] = await Promise.all([point(publicKey), subtle.generateKey(curve, false, ['deriveBits'])]);
    const enc = await raw(own.publicKey);
    return { enc, secret: await p256Secret(await agree('ECDH', own.privateKey, other), enc, publicKey) };
  },
};

const curve = { name: 'ECDH', namedCurve: 'P-256' } as const;

export function p256Recipient(privateKey: CryptoKey, publicKey: Bytes): Recipient {
  return {
    publicKey,
    decapsulate: async (enc) => p256Secret(await agree('ECDH', privateKey, await point(enc)), enc, publicKey),
  };
}

async function point(bytes: Bytes): Promise<CryptoKey> {
  if (bytes.length !== 65) throw malformed();
  return subtle.importKey('raw', bytes, curve, true, []).catch(() => { throw malformed(); });
}

async function p256Secret(agreed: Bytes, enc: Bytes, publicKey: Bytes): Promise<Bytes> {
  const suite = concat(utf8('KEM'), integer(p256.id, 2));
  const prk = await extractLabeled(suite, new Uint8Array(), 'eae_prk', agreed);
  const secret = await expandLabeled(suite, prk, 'shared_secret', concat(enc, publicKey), 32);
  agreed.fill(0);
  prk.fill(0);
  return secret;
}

// Lengths of the lattice's half of a public key and of an encapsulation; 32 bytes of the curve's follow.
const latticeKey = 1184;
const latticeEnc = 1088;

/** MLKEM768-X25519 of draft-ietf-hpke-pq (X-Wing): holds as long as one of the two does. */
export const hybrid: Kem = {
  id: 0x647a,
  async generate() {
    const [first, second] = await Promise.all([
      subtle.generateKey(lattices as unknown as EcKeyGenParams, false, ['encapsulateBits', 'decapsulateBits'] as unknown as ['deriveBits']),
      subtle.generateKey('X25519', false, ['deriveBits']) as Promise<CryptoKeyPair>,
    ]);
    return hybridRecipient(
      async (enc) => new Uint8Array(await lattice.decapsulateBits('ML-KEM-768', first.privateKey, enc)),
      second.privateKey, concat(await raw(first.publicKey, rawPublic), await raw(second.publicKey)));
  },
  async encapsulate(publicKey) {
    if (publicKey.length !== latticeKey + 32) throw malformed();
    const curvePublic = publicKey.slice(latticeKey);
    const [first, second, own] = await Promise.all([
      subtle.importKey(rawPublic, publicKey.slice(0, latticeKey), lattices, true, ['encapsulateBits' as 'deriveBits']).catch(() => { throw malformed(); }),
      subtle.importKey('raw', curvePublic, 'X25519', true, []),
      subtle.generateKey('X25519', false, ['deriveBits']) as Promise<CryptoKeyPair>,
    ]);
    const { sharedKey, ciphertext } = await lattice.encapsulateBits('ML-KEM-768', first);
    const curveEnc = await raw(own.publicKey);
    const secret = mix(new Uint8Array(sharedKey), await agree('X25519', own.privateKey, second), curveEnc, curvePublic);
    return { enc: concat(new Uint8Array(ciphertext), curveEnc), secret };
  },
};

export function hybridRecipient(open: (enc: Bytes) => Promise<Bytes>, curveKey: CryptoKey, publicKey: Bytes): Recipient {
  return {
    publicKey,
    async decapsulate(enc) {
      if (enc.length !== latticeEnc + 32) throw malformed();
      const curveEnc = enc.slice(latticeEnc);
      const other = await subtle.importKey('raw', curveEnc, 'X25519', true, []);
      return mix(await open(enc.slice(0, latticeEnc)), await agree('X25519', curveKey, other), curveEnc, publicKey.slice(latticeKey));
    },
  };
}

function mix(first: Bytes, second: Bytes, enc: Bytes, publicKey: Bytes): Bytes {
  const all = concat(first, second, enc, publicKey, utf8('\\.//^\\'));
  const secret = sha3x256(all);
  for (const b of [first, second, all]) b.fill(0);
  return secret;
}

let tried: Promise<boolean> | undefined;

/** Whether the browser has what the hybrid needs. */
export function hasHybrid(): Promise<boolean> {
  tried ??= hybrid.generate().then(() => true, () => false);
  return tried;
}
