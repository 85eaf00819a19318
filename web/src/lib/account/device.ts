// The key of this browser, by which it proves that a token is its own. It is made
// here and cannot leave: WebCrypto gives signatures, never the key.

import { base64url, concat, integer, sha256, utf8 } from './bytes';
import type { Bytes } from './bytes';

const { subtle } = crypto;

/** The public half, without anything that needs not be there. */
export type PublicJwk = Readonly<{ kty: 'OKP'; crv: 'Ed25519'; x: string } | { kty: 'EC'; crv: 'P-256'; x: string; y: string }>;

/** May be kept in IndexedDB as it is. */
export interface Device { readonly key: CryptoKey; readonly jwk: PublicJwk }

export async function newDevice(): Promise<Device> {
  try {
    return await device((await subtle.generateKey('Ed25519', false, ['sign', 'verify'])) as CryptoKeyPair);
  } catch {
    return device(await subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign', 'verify']));
  }
}

async function device({ privateKey, publicKey }: CryptoKeyPair): Promise<Device> {
  const { x = '', y = '' } = await subtle.exportKey('jwk', publicKey);
  return { key: privateKey, jwk: y ? { kty: 'EC', crv: 'P-256', x, y } : { kty: 'OKP', crv: 'Ed25519', x } };
}

/** A signature of 64 bytes, in the form of JWS (RFC 7518 §3.4, RFC 8037 §3.1). */
export async function sign({ key }: Device, message: Bytes): Promise<Bytes> {
  return new Uint8Array(await subtle.sign(key.algorithm.name === 'ECDSA' ? { name: 'ECDSA', hash: 'SHA-256' } : 'Ed25519', key, message));
}

/** What shows a KMS that the session is the device's (docs/reference/kms-protocol.md §4). */
export function signSession(d: Device, binding: Bytes): Promise<Bytes> {
  return sign(d, concat(utf8('sotto kms 1 client'), integer(0, 1), binding));
}

export interface Proven { method: string; url: string; token?: string; nonce?: string }

/** A DPoP proof for one request (RFC 9449 §4.2). */
export async function proof(d: Device, { method, url, token, nonce }: Proven, now = Date.now()): Promise<string> {
  const payload: Record<string, string | number> = {
    jti: random(), htm: method, htu: url.replace(/[?#].*$/, ''), iat: Math.floor(now / 1000),
  };
  if (token) payload['ath'] = base64url(await sha256(utf8(token)));
  if (nonce) payload['nonce'] = nonce;
  const header = { typ: 'dpop+jwt', alg: d.jwk.kty === 'EC' ? 'ES256' : 'EdDSA', jwk: d.jwk };
  const text = [header, payload].map((part) => base64url(utf8(JSON.stringify(part)))).join('.');
  return `${text}.${base64url(await sign(d, utf8(text)))}`;
}

/** An id that nobody can guess. */
export function random(): string {
  return base64url(crypto.getRandomValues(new Uint8Array(18)));
}

/** Imports the Ed25519 or P-256 key of a bot, in PKCS #8 and PEM. */
export async function importDevice(pem: string): Promise<Device> {
  const body = /-----BEGIN PRIVATE KEY-----([\s\w+/=]+)-----END/.exec(pem)?.[1];
  if (!body) throw new TypeError('the key must be in PKCS #8 and PEM');
  const der = Uint8Array.from(atob(body), (c) => c.charCodeAt(0));
  const exportable = await subtle.importKey('pkcs8', der, 'Ed25519', true, ['sign'])
    .catch(() => subtle.importKey('pkcs8', der, { name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign']));
  return device({ privateKey: await subtle.importKey('pkcs8', der, exportable.algorithm, false, ['sign']), publicKey: exportable });
}
