import type { Source } from '../wire.js';
/** The leaf index of a viewer, which is no member and only receives. */
export declare const NO_LEAF = -1;
/** The keys of one epoch of the group. */
export interface EpochKeys {
    readonly epoch: number;
    /** The SFrame base key. The callee takes ownership and zeroizes it. */
    readonly baseKey: Uint8Array;
    /** This client's leaf index, or NO_LEAF. */
    readonly ownLeaf: number;
    /** Participant IDs by leaf index. No key is derived for any other leaf. */
    readonly senders: ReadonlyMap<number, string>;
}
/** What senders do with a frame: encrypt it under an epoch, pass it unchanged, or drop it. */
export type SendMode = number | 'plaintext' | 'nothing';
/** What happened to the frames of one slot since the previous report. */
export interface SlotReport {
    readonly mid: string;
    /** The authenticated origin of the latest decrypted frame; null if none was decrypted. */
    readonly origin: {
        readonly participant: string;
        readonly source: Source;
    } | null;
    readonly decrypted: number;
    /** Frames passed on unchanged while plaintext is accepted. */
    readonly plaintext: number;
    /** Frames under a known key that failed authentication. */
    readonly forged: number;
    /** Authentic frames seen before, other than the repeats that RED and retransmission cause. */
    readonly replayed: number;
    /** Frames that are malformed or whose key is unknown. */
    readonly undecryptable: number;
}
/**
 * Encrypts and decrypts the frames of one peer connection. It starts closed: it sends nothing and
 * accepts no plaintext. Calls take effect in order; a promise resolves when its change applies.
 */
export interface FrameCrypto {
    /** Call between setRemoteDescription and setLocalDescription; again if the source changes. */
    attachSender(sender: RTCRtpSender, mid: string, source: Source): void;
    /** Call in the `track` event. Repeated calls for a receiver have no effect. */
    attachReceiver(receiver: RTCRtpReceiver, mid: string): void;
    /** Takes the negotiated codecs from an SDP answer. A client that sends calls it before setLocalDescription. */
    setAnswer(sdp: string): Promise<void>;
    /** Makes an epoch available. The keys of earlier epochs are erased 10 s later. */
    addEpoch(keys: EpochKeys): Promise<void>;
    setSendMode(mode: SendMode): Promise<void>;
    acceptPlaintext(accept: boolean): Promise<void>;
    close(): void;
}
export interface FrameHooks {
    /** Called about once a second, with the slots that received frames. */
    report(slots: readonly SlotReport[]): void;
    /** All recent frames of an own source were dropped, because they fit no codec's layout. */
    unencryptable?(source: Source): void;
    /** The worker failed. Its counters are lost, so the session must end. */
    failed(reason: string): void;
}
