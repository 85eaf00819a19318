import type * as wire from './wire.js';
/** What the read state needs to know of another member's message. */
export interface Arrival {
    readonly sequence: number;
    readonly version: number;
    readonly thread: number;
    readonly mention: boolean;
    /** Also set for a notice, which is never unread. */
    readonly deleted: boolean;
}
/** A change of a thread's read state. */
export interface Mark {
    readonly read: number;
    readonly mentions: readonly number[];
    /** The space's last message at that moment. A restored appliance reuses sequence numbers, but not times. */
    readonly latest: {
        readonly sequence: number;
        readonly createdAt: number;
    };
}
/** By thread. */
export type Marks = ReadonlyMap<number, Mark>;
/** Keeps the unconfirmed marks of each space across reloads. */
export interface PendingMarks {
    get(space: string): Marks;
    set(space: string, marks: Marks): void;
}
export declare function mergeMarks(earlier: Mark | undefined, mark: Mark): Mark;
/** A bot's state, and one that an earlier release stored, have one position. All their unread messages count as thread 0. */
export declare function readSummary({ unread, read, sequence, mentioned }: wire.Space): wire.Unread;
/**
 * Returns the state after marks that have read exactly the messages since `state`, as in a space that
 * the user is watching. Returns null if only the appliance can tell.
 */
export declare function predictState(state: wire.Space, arrivals: readonly Arrival[], marks: Marks): wire.Space | null;
/** Applies later messages, and the marks that the appliance has not confirmed, to a state's summary. */
export declare function computeUnread(state: wire.Space, arrivals: Iterable<Arrival>, marks: Marks): wire.Unread;
