// Public keys and signatures of X.509 certificates, verified with WebCrypto.

import { verifyEd25519 } from '../ed25519';
import { malformed } from './bytes';
import type { Bytes } from './bytes';
import { content, elements, inside, oid, tag, unsigned } from './der';
import type { Element } from './der';

const { subtle } = crypto;

type Curve = 'P-256' | 'P-384' | 'P-521';
type Hash = 'SHA-256' | 'SHA-384' | 'SHA-512';

export interface PublicKey { spki: Bytes; kind: Curve | 'Ed25519' | 'RSA' }
export type Scheme = { name: 'Ed25519' } | { name: 'ECDSA' | 'RSASSA-PKCS1-v1_5' | 'RSA-PSS'; hash: Hash };

const minRSABits = 1024; // as in Go's crypto/rsa
const curves: Record<string, Curve> = { '1.2.840.10045.3.1.7': 'P-256', '1.3.132.0.34': 'P-384', '1.3.132.0.35': 'P-521' };
const scalarBytes: Record<Curve, number> = { 'P-256': 32, 'P-384': 48, 'P-521': 66 };
const hashes: Record<string, Hash> = { '2.16.840.1.101.3.4.2.1': 'SHA-256', '2.16.840.1.101.3.4.2.2': 'SHA-384', '2.16.840.1.101.3.4.2.3': 'SHA-512' };
const hashBytes: Record<Hash, number> = { 'SHA-256': 32, 'SHA-384': 48, 'SHA-512': 64 };
const schemes: Record<string, Scheme> = {
  '1.2.840.10045.4.3.2': { name: 'ECDSA', hash: 'SHA-256' },
  '1.2.840.10045.4.3.3': { name: 'ECDSA', hash: 'SHA-384' },
  '1.2.840.10045.4.3.4': { name: 'ECDSA', hash: 'SHA-512' },
  '1.2.840.113549.1.1.11': { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' },
  '1.2.840.113549.1.1.12': { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-384' },
  '1.2.840.113549.1.1.13': { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-512' },
  '1.3.101.112': { name: 'Ed25519' },
};

/** Reads a SubjectPublicKeyInfo. Returns null for an unsupported algorithm or a short RSA key. */
export function parsePublicKey(spki: Element | undefined): PublicKey | null {
  if (!spki) throw malformed();
  const [identifier, key] = inside(spki, tag.sequence);
  const [algorithm, curve] = inside(identifier, tag.sequence);
  let kind: PublicKey['kind'] | undefined;
  switch (oid(algorithm)) {
    case '1.2.840.10045.2.1':
      kind = curves[oid(curve)];
      break;
    case '1.3.101.112':
      kind = 'Ed25519';
      break;
    case '1.2.840.113549.1.1.1': {
      const [modulus] = inside(elements(content(key, tag.bits).slice(1))[0], tag.sequence);
      if (countBits(content(modulus, tag.integer)) >= minRSABits) kind = 'RSA';
    }
  }
  return kind ? { spki: spki.whole, kind } : null;
}

function countBits(digits: Bytes): number {
  const first = digits.findIndex((b) => b !== 0);
  return first < 0 ? 0 : (digits.length - first - 1) * 8 + 32 - Math.clz32(digits[first]!);
}

/** Reads the AlgorithmIdentifier of a signature. Returns null for a weak or unsupported one. */
export function parseScheme(identifier: Element | undefined): Scheme | null {
  const [algorithm, parameters] = inside(identifier, tag.sequence);
  return oid(algorithm) === '1.2.840.113549.1.1.10' ? parsePSS(parameters) : schemes[oid(algorithm)] ?? null;
}

/** Reads RSASSA-PSS-params (RFC 4055 §3.1). MGF1 must use the message's hash, and the salt have its length. */
function parsePSS(parameters: Element | undefined): Scheme | null {
  const [digest, mask, salt, trailer] = [0xa0, 0xa1, 0xa2, 0xa3].map((field) => {
    const found = inside(parameters, tag.sequence).find((e) => e.tag === field);
    return found && elements(found.content)[0];
  });
  if (!digest || !mask || !salt || trailer) return null; // the defaults are SHA-1
  const readHash = (e: Element | undefined): Hash | undefined => hashes[oid(inside(e, tag.sequence)[0])];
  const [maskAlgorithm, maskDigest] = inside(mask, tag.sequence);
  const hash = readHash(digest);
  if (!hash || oid(maskAlgorithm) !== '1.2.840.113549.1.1.8' || readHash(maskDigest) !== hash) return null;
  return unsigned(content(salt, tag.integer)) === hashBytes[hash] ? { name: 'RSA-PSS', hash } : null;
}

/** Converts an ECDSA signature from DER to two integers of one length, the form of WebCrypto. */
function toFixedLength(signature: Bytes, length: number): Bytes {
  const out = new Uint8Array(2 * length);
  inside(elements(signature)[0], tag.sequence).forEach((e, i) => {
    const digits = content(e, tag.integer);
    const number = digits.slice(digits[0] === 0 ? 1 : 0);
    if (i > 1 || number.length > length) throw malformed();
    out.set(number, (i + 1) * length - number.length);
  });
  return out;
}

/** Reports whether a key has signed a message. Rejects if the key or the signature is malformed. */
export async function verifySignature({ spki, kind }: PublicKey, scheme: Scheme, message: Bytes, signature: Bytes): Promise<boolean> {
  const importKey = (algorithm: EcKeyImportParams | RsaHashedImportParams): Promise<CryptoKey> => subtle.importKey('spki', spki, algorithm, false, ['verify']);
  switch (scheme.name) {
    case 'Ed25519': // the key follows a fixed header (RFC 8410 §4)
      return kind === 'Ed25519' && spki.length === 44 && verifyEd25519(spki.slice(12), message, signature);
    case 'ECDSA':
      return kind !== 'Ed25519' && kind !== 'RSA'
        && subtle.verify(scheme, await importKey({ name: 'ECDSA', namedCurve: kind }), toFixedLength(signature, scalarBytes[kind]), message);
    default:
      return kind === 'RSA' && subtle.verify({ name: scheme.name, saltLength: hashBytes[scheme.hash] }, await importKey(scheme), signature, message);
  }
}
