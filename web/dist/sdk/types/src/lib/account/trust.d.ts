import type { Bytes } from './bytes.js';
export interface Known {
    readonly domain: string;
    readonly roots: readonly Bytes[];
}
/** The identity service that the appliance names. */
export interface Offer {
    /** If one of the pins matches, it has only the pinned roots. */
    readonly service: Known;
    /** How it compares with the pins of sotto-client; `absent` if the appliance serves the page. */
    readonly pin: 'absent' | 'unset' | 'matches' | 'differs';
    /** The domain and the fingerprint of each pin, for display. */
    readonly pinned: readonly string[];
}
/** What the appliance says about its identity service; null if it has none. Rejects a service that sotto-client's pins exclude. */
export declare function offered(get: typeof fetch): Promise<Known | null>;
/** Resolves to null if the appliance has no identity service. */
export declare function fetchOffer(get: typeof fetch): Promise<Offer | null>;
/** A service as JSON names it: a domain, and certificates in base64. */
export declare function readKnown(said: unknown): Known;
/** Whether what was known is still among what is offered. */
export declare function same(known: Known, now: Known): boolean;
/** A service for people to compare: its domain, and the SHA-256 of each certificate as `openssl x509 -fingerprint -sha256` writes it. */
export declare function inWords({ domain, roots }: Known): Promise<string[]>;
export declare function inPairs(hash: Bytes): string;
