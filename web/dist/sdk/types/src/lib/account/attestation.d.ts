import type { Bytes } from './bytes.js';
import type { Device, PublicJwk } from './device.js';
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
export declare function proveLeaf(device: Device, attestation: string, leaf: LeafBinding): Promise<LeafProof>;
/** Returns the attested claims, or null if the proof is malformed or invalid. The caller checks `exp`. */
export declare function verifyLeaf(proof: unknown, leaf: LeafBinding, issuerKeys: readonly Bytes[]): Promise<Claims | null>;
