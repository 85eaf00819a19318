import type { Bytes } from '../account/bytes.js';
/** The entry of a recording in a library, and the key of its video. */
export interface RecordingKey {
    readonly id: string;
    readonly fileKey: Bytes;
}
export interface Remainder {
    readonly chatKeys: Bytes;
    /** The meeting was being recorded. */
    readonly recorded: boolean;
    /** This client had admitted the recorder. */
    readonly sponsors: boolean;
    readonly recordingKey: RecordingKey | null;
}
export declare function keepRemainder(room: string, { chatKeys, recorded, sponsors, recordingKey }: Remainder): void;
/** Erases the remainder. Once it has expired, it only tells whether there was a recording. */
export declare function takeRemainder(room: string): Remainder;
