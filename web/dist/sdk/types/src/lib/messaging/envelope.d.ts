/** The associated data of a ciphertext, which opens in no other context. */
export interface Context {
    purpose: 'message' | 'title' | 'reactions' | 'upload' | 'request' | 'response' | 'preview' | 'whiteboard' | 'agenda' | 'calendar-connection' | 'calendar-report';
    /** Selects the agenda key of `key`, which is all that the calendar connector gets. */
    scope?: 'agenda';
    resource: string;
    key: string;
    sender: string;
    /** The message ID. For reactions it is the target's sender, a slash and its ID; for a service, its name, a slash and the request ID. */
    message?: string;
    thread?: number;
    revision?: number;
}
/** Derives the content key from a KMS key that was imported for HKDF. */
export declare function deriveContentKey(kmsKey: CryptoKey): Promise<CryptoKey>;
/** Derives the agenda key from a KMS key. Both are imported for HKDF. */
export declare function deriveAgendaKey(kmsKey: CryptoKey): Promise<CryptoKey>;
/** The length of the content's ciphertext. */
export declare function measureSealed(content: object): number;
/** Returns the ciphertext in base64. */
export declare function seal(key: CryptoKey, context: Context, content: object): Promise<string>;
/** A decrypted JSON object, whose members have not been validated. */
export type Plaintext = Readonly<Record<string, unknown>>;
/** Accepts no more than the plaintext services can decode, so that no sender can hide a text from them. */
export declare function decodePlaintext(bytes: BufferSource): Plaintext | null;
/** Returns null if the data fails authentication or holds no JSON object. */
export declare function open(key: CryptoKey, context: Context, data: string): Promise<Plaintext | null>;
