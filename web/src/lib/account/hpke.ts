// HPKE in base mode (RFC 9180) with HKDF-SHA256: @hpke/core over the KEMs of kem.ts.

import { Aes256Gcm, CipherSuite, ExportOnly, HkdfSha256 } from '../hpkecore';
import type { AeadInterface, EncryptionContext, KemInterface } from '@hpke/core';
import { utf8 } from './bytes';
import type { Bytes } from './bytes';
import type { Kem, Recipient } from './kem';

export const aes256gcm = new Aes256Gcm();
export const exportOnly = new ExportOnly();

export interface Context {
  seal(plaintext: Bytes): Promise<Bytes>;
  open(ciphertext: Bytes): Promise<Bytes>;
  export(label: string, length: number): Promise<Bytes>;
}

/** SetupBaseS of RFC 9180 §5.1.1. */
export async function setupSender(kem: Kem, aead: AeadInterface, publicKey: Bytes, info: Bytes): Promise<{ enc: Bytes; context: Context }> {
  const { enc, secret } = await kem.encapsulate(publicKey);
  const context = await suiteFor(kem, aead, secret, enc).createSenderContext({ recipientPublicKey: unusedKey, info });
  secret.fill(0);
  return { enc, context: adapt(context) };
}

/** SetupBaseR of RFC 9180 §5.1.1. */
export async function setupRecipient(kem: Kem, aead: AeadInterface, recipient: Recipient, enc: Bytes, info: Bytes): Promise<Context> {
  const secret = await recipient.decapsulate(enc);
  const context = await suiteFor(kem, aead, secret, enc).createRecipientContext({ recipientKey: unusedKey, enc, info });
  secret.fill(0);
  return adapt(context);
}

// The library passes keys only to its KEM, and expects one CryptoKey where the hybrid has two. It
// therefore gets a KEM that returns the result of ours.
const unusedKey = {} as CryptoKey;

function suiteFor({ id }: Kem, aead: AeadInterface, secret: Bytes, enc: Bytes): CipherSuite {
  const kem: Pick<KemInterface, 'id' | 'encap' | 'decap'> = {
    id, encap: async () => ({ sharedSecret: secret.buffer, enc: enc.buffer }), decap: async () => secret.buffer,
  };
  return new CipherSuite({ kem: kem as KemInterface, kdf: new HkdfSha256(), aead });
}

function adapt(context: EncryptionContext): Context {
  return {
    seal: async (plaintext) => new Uint8Array(await context.seal(plaintext)),
    open: async (ciphertext) => new Uint8Array(await context.open(ciphertext)),
    export: async (label, length) => new Uint8Array(await context.export(utf8(label), length)),
  };
}
