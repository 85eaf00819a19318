// The proof that an MLS leaf belongs to an account: the identity service attests the device key,
// and the device key signs the leaf (docs/reference/e2ee-protocol.md#verified-identity).

import { verifyEd25519 } from '../ed25519';
import { base64url, bytes16, concat, fromBase64, integer, sha256, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { sign } from './device';
import type { Device, PublicJwk } from './device';

const { subtle } = crypto;

/** What a proof is valid for. */
export interface LeafBinding {
  readonly room: string;
  readonly participant: string;
  readonly signatureKey: Uint8Array;
}

/** The `identity` field of a credential. */
export interface LeafProof {
  readonly attestation: string;
  readonly key: PublicJwk;
  readonly signature: string;
}

export interface Claims {
  readonly name: string;
  readonly email: string;
  readonly org: string;
  /** The account's ID, which the format does not require. */
  readonly sub?: string;
  readonly jkt: string;
  /** Unix seconds. */
  readonly exp: number;
}

const signedMessage = ({ room, participant, signatureKey }: LeafBinding) =>
  concat(utf8('sotto e2ee 1 leaf'), integer(0, 1), bytes16(utf8(room)), bytes16(utf8(participant)), bytes16(signatureKey));

export async function proveLeaf(device: Device, attestation: string, leaf: LeafBinding): Promise<LeafProof> {
  return { attestation, key: device.jwk, signature: base64url(await sign(device, signedMessage(leaf))) };
}

/** Returns the attested claims, or null if the proof is malformed or invalid. The caller checks `exp`. */
export async function verifyLeaf(proof: unknown, leaf: LeafBinding, issuerKeys: readonly Bytes[]): Promise<Claims | null> {
  try {
    const { attestation, key, signature } = proof as LeafProof;
    const claims = await verifyAttestation(attestation, issuerKeys);
    const jwk = canonicalJwk(key);
    if (!claims || claims.jkt !== base64url(await sha256(utf8(JSON.stringify(jwk))))) return null;
    if (jwk.kty !== 'EC') return await verifyEd25519(fromBase64(jwk.x), signedMessage(leaf), fromBase64(signature)) ? claims : null;
    const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
    const deviceKey = await subtle.importKey('jwk', jwk, algorithm, false, ['verify']);
    return await subtle.verify(algorithm, deviceKey, fromBase64(signature), signedMessage(leaf)) ? claims : null;
  } catch {
    return null;
  }
}

async function verifyAttestation(attestation: string, issuerKeys: readonly Bytes[]): Promise<Claims | null> {
  const [kind, payload = '', signature = '', ...rest] = attestation.split('.');
  if (kind !== 'sa1' || rest.length > 0) return null;
  for (const raw of issuerKeys) {
    if (await verifyEd25519(raw, utf8(`${kind}.${payload}`), fromBase64(signature))) {
      return JSON.parse(new TextDecoder().decode(fromBase64(payload))) as Claims;
    }
  }
  return null;
}

/** The required members in the order of RFC 7638 §3.2. */
function canonicalJwk(key: PublicJwk): PublicJwk {
  return key.kty === 'EC' ? { crv: 'P-256', kty: 'EC', x: key.x, y: key.y } : { crv: 'Ed25519', kty: 'OKP', x: key.x };
}
