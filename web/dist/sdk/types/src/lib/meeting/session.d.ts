import { Failure } from '../api.js';
import type { JoinMode, Outcome } from './retrypolicy.js';
import type { Action } from './state.js';
/**
 * `waiting` is the lobby. While `ending`, the user has left, and the connection stays only to
 * deliver what is queued. `ended` means that the server or a failure has ended the stay.
 */
export type Phase = 'idle' | 'joining' | 'waiting' | 'joined' | 'rejoining' | 'ending' | 'ended';
/** What a closing connection tells the server: that it leaves, that it expects to return, or nothing. */
export type Departure = 'leave' | 'return' | 'silent';
/** The reason of an aborted signal. */
export declare class Cancellation extends Failure {
    readonly departure: Departure;
    constructor(departure: Departure);
}
export interface JoinAttempt {
    /** Stays in force after the join: the connection closes when it is aborted. */
    readonly signal: AbortSignal;
    readonly isRejoin: boolean;
    /** The rejoin token with which the lobby has ended, which may be ''. Undefined without a wait. */
    readonly admission: string | undefined;
    /** Set after a timeout. */
    readonly openTimeoutMs: number | undefined;
    /** Reports that the server has admitted the client, before any event is handled. */
    accept(): void;
}
export interface SessionHooks {
    /** Makes one attempt, which either calls `accept` or rejects. */
    connect(attempt: JoinAttempt): Promise<void>;
    /** Waits in the lobby, and resolves to a rejoin token. */
    knock(signal: AbortSignal): Promise<string>;
    dispatch(action: Action): void;
    rejoined(): void;
    ended(outcome: Outcome): void;
}
export declare class Session {
    private readonly hooks;
    private readonly random;
    private current;
    private controller;
    constructor(hooks: SessionHooks, random?: () => number);
    get phase(): Phase;
    /** Resolves once joined. Rejects with the last refusal, or with `interrupted` if it is canceled. */
    join(mode: Exclude<JoinMode, 'rejoin'>): Promise<void>;
    /** Replaces a connection that is lost, after a delay. `isRestarting`: the server has announced that it stops. */
    rejoin(delayMs: number, isRestarting?: boolean): void;
    /** Keeps a connection until `leave`, but starts no other. */
    beginLeaving(): void;
    /** Cancels whatever is in progress. With `returning`, a meeting that this client leaves empty waits. */
    leave(returning?: boolean): void;
    /** Ends the stay for a reason other than the user's wish. */
    end(outcome: Outcome): void;
    /** Aborts the current signal, enters a phase, and returns the next signal. */
    private restart;
    private connect;
    private attempt;
    private waitInLobby;
    private countDown;
    private hideCountdown;
}
