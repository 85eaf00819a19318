import type { Bytes } from './bytes.js';
import type { Kem, Recipient } from './kem.js';
/** What is at the other end. Each has labels of its own, so that neither can stand in for the other. */
export type Service = 'kms' | 'identity';
/** First byte of a frame. */
export declare const kind: {
    readonly identify: 1;
    readonly identity: 2;
    readonly open: 3;
    readonly accept: 4;
    readonly data: 5;
    readonly reset: 6;
};
export declare const reasons: {
    readonly unknown: 1;
    readonly identity: 2;
    readonly version: 3;
    readonly refused: 4;
    readonly expired: 5;
    readonly busy: 6;
};
/** Whom the client believes. */
export interface Trust {
    service: Service;
    domain: string;
    roots: readonly Bytes[];
}
/** A service whose identity was verified. */
export interface Peer {
    service: Service;
    domain: string;
    hash: Bytes;
    until: number;
    keys: ReadonlyMap<number, Bytes>;
    chain?: readonly Bytes[];
}
/** Checks an identity frame as §3.1 says. Now is in milliseconds, and so is until. */
export declare function verifyIdentity(trust: Trust, frame: Bytes, now: number): Promise<Peer>;
/** The best suite that both have. */
export declare function bestSuite(peer: Peer): Promise<{
    suite: number;
    kem: Kem;
}>;
/** A handshake that has begun: send the frame, finish with the answer. */
export interface Opening {
    frame: Bytes;
    finish(answer: Bytes): Promise<Session>;
}
export declare function open(peer: Peer, suite: number, kem: Kem): Promise<Opening>;
/** The client's half of §3.3 and §3.4; overwrites the secret. */
export declare function finish(service: Service, kem: Kem, ephemeral: Recipient, staticSecret: Bytes, opening: Bytes, answer: Bytes): Promise<Session>;
interface Half {
    key: CryptoKey;
    iv: Bytes;
}
/** The keys of a session, §3.4; overwrites both secrets. */
export declare function derive(service: Service, staticSecret: Bytes, ephemeralSecret: Bytes, opening: Bytes, unconfirmed: Bytes): Promise<{
    confirm: Uint8Array<ArrayBuffer>;
    binding: Uint8Array<ArrayBuffer>;
    toService: Half;
    toClient: Half;
}>;
/** The client's side of an open channel. Frames are to be sent in the order of the calls of seal, and read in the order in which they came. */
export declare class Session {
    readonly id: Bytes;
    /** A value that only the two sides of this session have. */
    readonly binding: Bytes;
    private readonly service;
    private readonly out;
    private readonly in;
    private sent;
    private came;
    constructor(service: Service, id: Bytes, binding: Bytes, out: Half, incoming: Half);
    seal(text: Bytes): Promise<Bytes>;
    /** Only the next frame opens. On a line that keeps order anything else means that somebody interferes: end the session. */
    open(frame: Bytes): Promise<Bytes>;
    private parameters;
}
/** Text as it is sealed: with spaces, so that its length says little. */
export declare function pad(text: string): Bytes;
export {};
