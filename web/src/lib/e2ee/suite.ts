// MLS cipher suite 1 for ts-mls, on WebCrypto alone. The library's own providers would pull every
// other suite into the bundle.

import { concat, integer, utf8 } from '../account/bytes';
import { Aes128Gcm, CipherSuite, DhkemX25519HkdfSha256, HkdfSha256 } from '../hpkecore';
import type { CiphersuiteImpl, Hpke, Signature } from 'ts-mls';
import { makeHashImpl } from 'ts-mls/crypto/implementation/default/makeHashImpl.js';
import { makeKdfImpl } from 'ts-mls/crypto/implementation/default/makeKdfImpl.js';
import { defaultRng } from 'ts-mls/crypto/implementation/default/rng.js';
import { makeGenericHpke } from 'ts-mls/crypto/implementation/hpke.js';

export const suiteName = 'MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519';

const buffer = (bytes: Uint8Array) => bytes as Uint8Array<ArrayBuffer>;

const ed25519: Signature = {
  async keygen() {
    const { publicKey, privateKey } = await crypto.subtle.generateKey('Ed25519', true, ['sign', 'verify']) as CryptoKeyPair;
    return {
      publicKey: new Uint8Array(await crypto.subtle.exportKey('raw', publicKey)),
      signKey: new Uint8Array(await crypto.subtle.exportKey('pkcs8', privateKey)),
    };
  },
  async sign(signKey, message) {
    const key = await crypto.subtle.importKey('pkcs8', buffer(signKey), 'Ed25519', false, ['sign']);
    return new Uint8Array(await crypto.subtle.sign('Ed25519', key, buffer(message)));
  },
  async verify(publicKey, message, signature) {
    const key = await crypto.subtle.importKey('raw', buffer(publicKey), 'Ed25519', false, ['verify']);
    return crypto.subtle.verify('Ed25519', key, buffer(signature), buffer(message));
  },
};

const aesGcm = (operation: 'encrypt' | 'decrypt') => async (key: Uint8Array, nonce: Uint8Array, aad: Uint8Array, data: Uint8Array) => {
  const imported = await crypto.subtle.importKey('raw', buffer(key), 'AES-GCM', false, [operation]);
  const parameters = { name: 'AES-GCM', iv: buffer(nonce), additionalData: buffer(aad) };
  return new Uint8Array(await crypto.subtle[operation](parameters, imported, buffer(data)));
};

export const aead = { encrypt: aesGcm('encrypt'), decrypt: aesGcm('decrypt') };

const kemLabel = concat(utf8('HPKE-v1KEM'), integer(0x0020, 2));

/**
 * Older Firefox cannot export a derived private key, which every commit with a path requires. The
 * export therefore repeats DeriveKeyPair (RFC 9180 §7.1.3) from a seed that lives as long as the key.
 */
function makeDerivedKeysExportable(hpke: Hpke): Hpke {
  const seeds = new WeakMap<object, CryptoKey>();
  return {
    ...hpke,
    async deriveKeyPair(ikm) {
      const pair = await hpke.deriveKeyPair(ikm);
      const labeledIkm = concat(kemLabel, utf8('dkp_prk'), ikm);
      seeds.set(pair.privateKey, await crypto.subtle.importKey('raw', labeledIkm, 'HKDF', false, ['deriveBits']).finally(() => labeledIkm.fill(0)));
      return pair;
    },
    async exportPrivateKey(key) {
      const seed = seeds.get(key);
      if (!seed) return hpke.exportPrivateKey(key);
      const info = concat(integer(32, 2), kemLabel, utf8('sk'));
      return new Uint8Array(await crypto.subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(32), info }, seed, 256));
    },
  };
}

export async function loadSuite(): Promise<CiphersuiteImpl> {
  const hpke = new CipherSuite({ kem: new DhkemX25519HkdfSha256(), kdf: new HkdfSha256(), aead: new Aes128Gcm() });
  return {
    name: suiteName,
    kdf: makeKdfImpl(new HkdfSha256()),
    hash: makeHashImpl(crypto.subtle, 'SHA-256'),
    hpke: makeDerivedKeysExportable(await makeGenericHpke({ kem: 'DHKEM-X25519-HKDF-SHA256', kdf: 'HKDF-SHA256', aead: 'AES128GCM' }, aead, hpke)),
    signature: ed25519,
    rng: defaultRng,
  };
}

/** The public key of an HPKE private key: its product with the base point (RFC 7748 §6.1). */
export async function derivePublicKey({ hpke }: CiphersuiteImpl, privateKey: Uint8Array): Promise<Uint8Array> {
  const basePoint = await hpke.importPublicKey(Uint8Array.from({ length: 32 }, (_, i) => (i === 0 ? 9 : 0)));
  return new Uint8Array(await crypto.subtle.deriveBits({ name: 'X25519', public: basePoint }, await hpke.importPrivateKey(privateKey), 256));
}
