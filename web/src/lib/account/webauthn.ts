// Runs a WebAuthn ceremony with options and results in their JSON forms. The conversion is done
// here because password managers return credentials without toJSON.

import { remoteAppliance } from '../appliance';
import { Failure } from '../api';
import type { Identity } from '../schema';
import { base64url, fromBase64 } from './bytes';

export type PasskeyOptions = Identity['PasskeyOptions'] & {
  readonly create?: PublicKeyCredentialCreationOptionsJSON;
  readonly get?: PublicKeyCredentialRequestOptionsJSON;
};

/** Browsers offer passkeys only in a secure context, and not on an IP address. Those of the appliance's origin do not work on that of sotto-client. */
export function supportsPasskeys(): boolean {
  return typeof PublicKeyCredential !== 'undefined' && !remoteAppliance() && !/^(\[|[\d.]+$)/.test(location.hostname);
}

const encode = (buffer: ArrayBuffer): string => base64url(new Uint8Array(buffer));

function decodeDescriptors(list: readonly PublicKeyCredentialDescriptorJSON[] = []): PublicKeyCredentialDescriptor[] {
  return list.map((descriptor) => ({ ...descriptor, id: fromBase64(descriptor.id) }) as PublicKeyCredentialDescriptor);
}

function describeCredential({ id, rawId, type }: PublicKeyCredential, response: object): object {
  return { id, rawId: encode(rawId), type, response, clientExtensionResults: {} };
}

async function createCredential(options: PublicKeyCredentialCreationOptionsJSON): Promise<object> {
  const publicKey = {
    ...options, challenge: fromBase64(options.challenge), user: { ...options.user, id: fromBase64(options.user.id) },
    excludeCredentials: decodeDescriptors(options.excludeCredentials),
    extensions: { ...options.extensions, prf: {} }, // so that it can also open the application lock
  } as PublicKeyCredentialCreationOptions;
  const credential = await navigator.credentials.create({ publicKey }) as PublicKeyCredential;
  const response = credential.response as AuthenticatorAttestationResponse;
  return describeCredential(credential, {
    clientDataJSON: encode(response.clientDataJSON), attestationObject: encode(response.attestationObject), transports: response.getTransports?.() ?? [],
  });
}

async function getAssertion(options: PublicKeyCredentialRequestOptionsJSON): Promise<object> {
  const publicKey = {
    ...options, challenge: fromBase64(options.challenge), allowCredentials: decodeDescriptors(options.allowCredentials),
  } as PublicKeyCredentialRequestOptions;
  const credential = await navigator.credentials.get({ publicKey }) as PublicKeyCredential;
  const { clientDataJSON, authenticatorData, signature, userHandle } = credential.response as AuthenticatorAssertionResponse;
  return describeCredential(credential, {
    clientDataJSON: encode(clientDataJSON), authenticatorData: encode(authenticatorData), signature: encode(signature),
    ...(userHandle ? { userHandle: encode(userHandle) } : {}),
  });
}

/** Shows the browser's passkey dialog, and returns the credential for the service. */
export async function runCeremony({ create, get }: PasskeyOptions): Promise<object> {
  try {
    return await (create ? createCredential(create) : getAssertion(get!));
  } catch (error) {
    const name = error instanceof Error ? error.name : '';
    throw new Failure(name === 'InvalidStateError' ? 'passkey_exists' : name === 'SecurityError' ? 'passkey_origin' : 'passkey_cancelled', String(error));
  }
}
