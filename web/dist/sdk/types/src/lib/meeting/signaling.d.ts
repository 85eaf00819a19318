import { Failure } from '../api.js';
import type { ClientRequest, JoinOK, JoinRequest, ReplyTo, ResumeOK, ServerEvent } from '../wire.js';
/** Why a session is over without our asking. */
export type Lost = 'expired' | 'replaced' | 'removed' | 'refused';
export interface SignalingHandler {
    /** Runs before the first event of the session can arrive. */
    joined(reply: JoinOK): void;
    event(event: ServerEvent): void;
    status(status: 'open' | 'resuming'): void;
    resumed?(reply: ResumeOK): void;
    lost(why: Lost): void;
}
/** The name of a signaling request. */
export type RequestType = ClientRequest['type'];
/** The fields of a signaling request, without its type. */
export type Fields<T extends RequestType> = Omit<Extract<ClientRequest, {
    type: T;
}>, 'type'>;
/** The timeout for a lossy link, on which TCP retransmits several times in a row. */
export declare const slowLinkTimeoutMs = 15000;
/** The wait before attempt n (from 0): 0.3, 1, 2, 4, 4 … s, give or take a fifth, so that a room does not come back as one. */
export declare function backoff(attempt: number, random: () => number): number;
/** The wait before attempt n (from 0) to replace a socket: none, 0.1 s, then {@link backoff}. */
export declare function reconnectDelay(attempt: number, random: () => number): number;
/** Whether a refusal to resume or to knock may pass, as while another node takes the meeting over. */
export declare function isTemporary(failure: Failure): boolean;
export declare class Signaling {
    private readonly url;
    private readonly handler;
    private readonly random;
    private state;
    private socket;
    private replaced;
    private seat;
    private lastSeq;
    private nextId;
    private readonly pending;
    private spreadMs;
    private awaitingTurn;
    private droppedAt;
    private resumedAt;
    private attempt;
    private timeouts;
    private roundTripMs;
    private received;
    private probeDeadline;
    private failedProbes;
    private overdueTimer;
    private retryTimer;
    private attemptTimer;
    private heartbeatTimer;
    private readonly keepalive;
    constructor(url: string, handler: SignalingHandler, random?: () => number);
    /** Opens the session. It does not retry. */
    join(request: Omit<JoinRequest, 'type' | 'version'>, openTimeoutMs?: number): Promise<JoinOK>;
    /** Sends now, or after the resume that is under way. */
    request<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]>;
    /** The network may have changed: retry now, or see whether the socket still lives. */
    nudge(): void;
    /**
     * Resumes unless the socket shows life in time: a cut link closes no socket. Each failed probe in
     * a row doubles the timeout, so that a slow link can deliver a large frame.
     */
    probe(timeoutMs?: number): void;
    /**
     * Media has stopped: unless a ping is answered soon, a spare socket races the current one. If media
     * has returned by then, it was an outage, and the current socket only waits for TCP to retransmit.
     */
    checkPath(hasMediaReturned?: () => Promise<boolean>): void;
    private extendTimeout;
    private get heartbeatMs();
    /** Ends the socket as a broken network would; the session resumes. For tests. */
    drop(): void;
    /** Leaves politely: tells the server, also right behind a join or resume without an answer yet, and is gone. */
    leave(returning?: boolean): void;
    /** Ends without a word. May be called twice. */
    close(): void;
    private connect;
    private getResumeOpenTimeout;
    private closeReplaced;
    private detach;
    private enter;
    private dropped;
    /** Ends the delay with which an idle client of a busy node resumes. */
    hurry(): void;
    private retryLater;
    private resume;
    private end;
    private receive;
    private reply;
    private send;
    private beat;
    private watchRequests;
    private ping;
}
