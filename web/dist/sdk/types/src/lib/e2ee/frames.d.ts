import type { Source } from '../wire.js';
/** The leaf index of a viewer, which is no member and only receives. */
export declare const NO_LEAF = -1;
/** The sender and source of a frame, as its KID names them. */
export interface Origin {
    readonly participant: string;
    readonly source: Source;
}
/** Whose video a slot may play: one origin's, that of any member, or none. */
export type VideoOwner = Origin | 'any' | null;
/** Null equals nothing. */
export declare const isSameOrigin: (a: Origin | null, b: Origin | null) => boolean;
/** Compares RTP timestamps, which wrap around. */
export declare const isLater: (a: number, b: number) => boolean;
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
    /** The authenticated origin of most decrypted frames, if one has a majority; null if none was decrypted. */
    readonly origin: Origin | null;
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
 * Encrypts and decrypts the frames of one peer connection. It starts closed: it sends nothing,
 * accepts no plaintext and gives no slot video. Calls take effect in order; a promise resolves when
 * its change applies.
 */
export interface FrameCrypto {
    /** Call between setRemoteDescription and setLocalDescription; again if the source changes. */
    attachSender(sender: RTCRtpSender, mid: string, source: Source): void;
    /** Call in the `track` event. Repeated calls for a receiver have no effect. */
    attachReceiver(receiver: RTCRtpReceiver, mid: string): void;
    /**
     * Resolves when no frame can bypass the worker at any attached sender or receiver, and rejects if
     * the worker has failed. Until then, give those senders no track, and apply no SDP answer.
     */
    confirmTransforms(): Promise<void>;
    /** Sets whose video each mid may play. Authentic video of any other origin is dropped. */
    setVideoOwners(owners: ReadonlyMap<string, VideoOwner>): void;
    /** Whose video a mid's track shows from now on; null while it may still show that of an earlier owner. */
    findVideoOrigin(mid: string): Origin | null;
    /** Takes the negotiated codecs from an SDP answer. A client that sends calls it before setLocalDescription. */
    setAnswer(sdp: string): Promise<void>;
    /** Makes an epoch available. The keys of earlier epochs are erased 10 s later. */
    addEpoch(keys: EpochKeys): Promise<void>;
    setSendMode(mode: SendMode): Promise<void>;
    /** With false, it resolves when the plaintext audio that was accepted has been played. */
    acceptPlaintext(accept: boolean): Promise<void>;
    close(): void;
}
export interface FrameHooks {
    /** Called about once a second, with the slots that received frames. */
    report(slots: readonly SlotReport[]): void;
    /** All recent frames of an own source were dropped, because they fit no codec's layout. */
    unencryptable?(source: Source): void;
    /** The result of `findVideoOrigin` has changed for a mid. */
    videoChanged?(origin: Origin | null): void;
    /** The worker has failed or does not answer. Close the peer connection before returning: the counters are lost. */
    failed(reason: string): void;
}
