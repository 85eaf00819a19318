import { Failure } from '../api.js';
import type { Bytes } from './bytes.js';
import type { Session, Trust } from './channel.js';
export type Answer = Readonly<Record<string, unknown>>;
export type Text = Readonly<Record<string, unknown>>;
/** The part of a WebSocket that is used. */
export type Socket = Pick<WebSocket, 'binaryType' | 'send' | 'close' | 'onopen' | 'onmessage' | 'onclose'>;
export interface Way {
    url: string;
    protocol: string;
    /** Name of the member by which answers are told apart. */
    id: 'id' | 'requestId';
    trust: Trust;
    /** Fetches the roots again after an untrusted certificate. They replace those in `trust`. */
    fetchRoots?: (() => Promise<Trust['roots']>) | undefined;
    /** Says who one is, before anything else is asked. */
    greet?: (line: Line) => Promise<void>;
    connect?: (url: string, protocol: string) => Socket;
}
/** Frames of a socket, one after the other. */
declare class Frames {
    private readonly socket;
    private readonly queue;
    private wake;
    private ended;
    constructor(socket: Socket);
    opened(): Promise<void>;
    receive(): Promise<Bytes>;
    /** The next frame, which is to be of this kind. */
    expect(what: number): Promise<Bytes>;
    send(frame: Bytes): void;
    close(): void;
}
export declare class Line {
    readonly session: Session;
    readonly since: number;
    /** The number of responses so far. */
    received: number;
    private readonly frames;
    private readonly id;
    private readonly waiting;
    private sending;
    private over;
    private idle;
    constructor(frames: Frames, session: Session, id: Way['id']);
    get usable(): boolean;
    /** Sends a text and waits for the answer that has its id. */
    ask(text: Text): Promise<Answer>;
    end(why: Failure): void;
    private read;
}
/** Asks a service, on a line that is opened with the first question and whenever the last one has ended. */
export declare class Asking {
    private readonly way;
    private peer;
    private line;
    private pending;
    private keepsAlive;
    constructor(way: Way);
    /**
     * With again, a text whose answer was lost with the line is sent a second time. Either its id tells the service that it is the same one, or it
     * is a function that makes the text for each try: one with a proof in it is good once.
     */
    ask(question: Text | (() => Promise<Text>), again: boolean): Promise<Answer>;
    /** From now on, closes the connection whenever no request is pending. */
    disableKeepAlive(): void;
    private sendRequest;
    /** Ends the line. The next question opens another one. */
    close(): void;
    private open;
    private connect;
    private verifyPeer;
    private handshake;
}
/** Returns a service's identity frame, unverified. */
export declare function fetchIdentityFrame(url: string, protocol: string, connect?: Way['connect']): Promise<Bytes>;
export {};
