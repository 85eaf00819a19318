import type { Bytes } from './bytes.js';
/** The private half of a key pair, as far as it is needed. */
export interface Recipient {
    readonly publicKey: Bytes;
    /** The secret that was encapsulated to the key. */
    decapsulate(enc: Bytes): Promise<Bytes>;
}
export interface Kem {
    readonly id: 0x0010 | 0x647a;
    generate(): Promise<Recipient>;
    encapsulate(publicKey: Bytes): Promise<{
        enc: Bytes;
        secret: Bytes;
    }>;
}
/** DHKEM(P-256, HKDF-SHA256), RFC 9180 §4.1. */
export declare const p256: Kem;
export declare function p256Recipient(privateKey: CryptoKey, publicKey: Bytes): Recipient;
/** MLKEM768-X25519 of draft-ietf-hpke-pq (X-Wing): holds as long as one of the two does. */
export declare const hybrid: Kem;
export declare function hybridRecipient(latticePrivate: CryptoKey, curveKey: CryptoKey, publicKey: Bytes): Recipient;
/** Whether the browser has what the hybrid needs. */
export declare function hasHybrid(): Promise<boolean>;
