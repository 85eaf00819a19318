/** A received data message. */
export interface DataMessage {
    /** The ID of the participant who signed it. */
    readonly from: string;
    /** The local participant's ID, or '' if the message is for everyone. */
    readonly to: string;
    readonly topic: string;
    readonly payload: Uint8Array<ArrayBuffer>;
    /** The payload as UTF-8. */
    readonly text: string;
}
