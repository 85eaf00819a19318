import type { Cause, DialIn, Meeting, MeetingAccess, MeetingRequest, RoomEncryption, ScheduleRequest, ScheduledMeeting, ShareAddress, TokenReply, WatchReply } from './wire.js';
/** A cause that a server sends, or one that the client finds itself. */
export type FailureCause = Cause | 'no-route' | 'timed-out' | 'too-many-mentions';
/** An error with a stable code, such as `room_full` or `network`. */
export declare class Failure extends Error {
    /** The stable error code. Match on this, not on the message. */
    readonly code: string;
    /** How long to wait before retrying, in milliseconds; 0 if the server did not say. */
    readonly retryAfterMs: number;
    /** Tells apart failures that share a code. If it is missing or unknown, go by the code. */
    readonly cause?: FailureCause;
    /** What the cause concerns, such as an address. */
    readonly subject?: string;
    constructor(code: string, message?: string, retryAfterMs?: number, cause?: string, subject?: string);
    /** The same as `cause`. */
    get detail(): string | undefined;
    /** The code, or a more specific one for some refusals of a meeting. After `misdirected` follows the right address. */
    get problem(): string;
}
/** The error of any API: signaling has `message`, and problem details (RFC 9457) have `detail`. */
export interface Refusal {
    readonly code?: string;
    readonly message?: string;
    readonly detail?: string;
    readonly retryAfterMs?: number;
    readonly cause?: string;
    readonly subject?: string;
}
export declare function convertRefusal({ code, message, detail, retryAfterMs, cause, subject }: Refusal): Failure;
export declare function failureOf(e: unknown): Failure;
/** Selects the key of an error's text: its cause, with underscores, if a catalog has a text for that, and otherwise its `problem`. */
export declare function selectTextCode(error: unknown, hasText: (code: string) => boolean): string;
/** What the server has refused, and with which nonce it wants to see it again; '' if not at all. */
export interface Refused {
    authorization: string;
    nonce: string;
}
/** Headers that show who asks for a path; null for a guest. */
export type Authorize = (method: string, path: string, refused: Refused | null) => Promise<Record<string, string> | null>;
/** Has requests that carry no token of their own say who asks. */
export declare function authorizeBy(by: Authorize): void;
export declare function post<T>(path: string, body: object, bearer?: string): Promise<T>;
export declare function call<T>(method: string, path: string, body?: object, bearer?: string): Promise<T>;
/** Creates a room. Like every room of the web client, it is guarded. */
export declare function openMeeting(ownerToken?: string, request?: MeetingRequest): Promise<Meeting>;
export declare function joinToken(room: string, name: string, hostToken?: string): Promise<TokenReply>;
/** A short code for the room, to be read aloud; good until then, and for a day at least. */
export declare function roomCode(room: string, until?: number): Promise<string>;
/** The room that a short code stands for. */
export declare function findRoom(code: string): Promise<string>;
export declare function scheduleMeeting(request: ScheduleRequest): Promise<ScheduledMeeting>;
/** The signed-in account's upcoming meetings. */
export declare function listScheduled(): Promise<ScheduledMeeting[]>;
/** The meeting that is scheduled in a room, or an empty list. */
export declare function findScheduled(room: string): Promise<ScheduledMeeting[]>;
export declare function cancelScheduled(room: string): Promise<void>;
export declare function fetchShareAddress(): Promise<ShareAddress>;
export declare function fetchRoomEncryption(room: string): Promise<RoomEncryption>;
export declare function fetchMeetingAccess(): Promise<MeetingAccess>;
export declare function fetchDialIn(): Promise<DialIn>;
export declare function watchToken(room: string, hostToken: string): Promise<WatchReply>;
