import type { Refused } from '../api.js';
import type { Backend } from './backend.js';
export declare const hasCode: (error: unknown, code: string) => boolean;
/** Reports whether the same request may succeed later. */
export declare const isTransient: (error: unknown) => boolean;
/** Exponential backoff with jitter. */
export declare function retryDelayMs(failures: number): number;
/** Repeats an idempotent operation for a few seconds, so that a user soon learns of a failure. */
export declare function retry<T>(operation: () => Promise<T>): Promise<T>;
/** Paths are relative to the base path of the API. */
export declare class Transport {
    private readonly backend;
    private nonce;
    /** Called when a watched request takes long enough to doubt the connection. */
    onOverdue?: () => void;
    constructor(backend: Pick<Backend, 'origin' | 'agent'>);
    watchRequest<T>(request: Promise<T>): Promise<T>;
    /** Sends a JSON request, with retries. */
    call<T = void>(method: string, path: string, body?: object): Promise<T>;
    /** Sends a JSON request once. */
    attempt<T = void>(method: string, path: string, body?: object): Promise<T>;
    /** Sends any request with the token and a proof, and converts an error response to a Failure. */
    fetch(method: string, path: string, init: RequestInit, refused?: Refused | null): Promise<Response>;
    /** Returns the authentication headers of a request. `refused` describes an attempt that got a 401. */
    authorize(method: string, path: string, refused: Refused | null): Promise<{
        authorization: string;
        dpop: string;
    }>;
}
