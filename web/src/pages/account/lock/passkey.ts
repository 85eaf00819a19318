// Obtains the lock's secret from a passkey, with the WebAuthn extension `prf`. The authenticator
// verifies the user and limits the attempts, so no server takes part.

import type { Bytes } from '../../../lib/account/bytes';
import type { PasskeySecret } from '../../../lib/account/lockservice';
import { Failure } from '../../../lib/api';

const generateBytes = (): Bytes => crypto.getRandomValues(new Uint8Array(32));

function reportCancellation(error: unknown): never {
  throw new Failure('lock_cancelled', String(error));
}

function readSecret(credential: PublicKeyCredential, salt: Bytes): PasskeySecret | undefined {
  const output = credential.getClientExtensionResults().prf?.results?.first;
  return output && { passkey: new Uint8Array(credential.rawId), salt, secret: new Uint8Array(output as ArrayBuffer) };
}

/** Without `passkey`, the user chooses any passkey of this site. */
export async function evaluatePasskey(salt = generateBytes(), passkey?: Bytes): Promise<PasskeySecret> {
  const credential = await navigator.credentials.get({
    publicKey: {
      challenge: generateBytes(), userVerification: 'required', extensions: { prf: { eval: { first: salt } } },
      allowCredentials: passkey ? [{ type: 'public-key', id: passkey }] : [],
    },
  }).catch(reportCancellation) as PublicKeyCredential;
  const secret = readSecret(credential, salt);
  if (!secret) throw new Failure('lock_unsupported');
  return secret;
}

export async function createPasskey(name: string): Promise<PasskeySecret> {
  const salt = generateBytes();
  const credential = await navigator.credentials.create({
    publicKey: {
      challenge: generateBytes(), rp: { name: location.hostname }, user: { id: generateBytes(), name, displayName: name },
      pubKeyCredParams: [-7, -8, -257].map((alg) => ({ type: 'public-key', alg })), // ES256, EdDSA, RS256
      authenticatorSelection: { residentKey: 'preferred', userVerification: 'required' }, extensions: { prf: { eval: { first: salt } } },
    },
  }).catch(reportCancellation) as PublicKeyCredential;
  // Many authenticators evaluate the function only in an assertion.
  return readSecret(credential, salt) ?? evaluatePasskey(salt, new Uint8Array(credential.rawId));
}
