import { Failure } from '../api.js';
import type { Identity as IdentityApi } from '../schema.js';
import type { Device } from './device.js';
import type { Way } from './line.js';
import type { Known } from './trust.js';
export type User = IdentityApi['Person'];
/** Reports whether an account, or the ID of a user, is that of a bot. */
export declare function isBot(account: string): boolean;
/** `domain` and `organization` are set for an account of a federated installation. */
export type DirectoryEntry = IdentityApi['DirectoryEntry'];
/** What an administrator can turn off for an account. */
export type Feature = 'meetings' | 'recording' | 'telephone' | 'messaging' | 'files' | 'bots' | 'captions' | 'broadcasts';
/** A session that an earlier release stored lacks these. */
type LaterMembers = 'attestation' | 'idleSeconds';
/** The response to a sign-up, a sign-in or a refresh. */
export type Grant = Omit<IdentityApi['Session'], LaterMembers> & Partial<Pick<IdentityApi['Session'], LaterMembers>>;
/** The public description of an organization. */
export type Organisation = IdentityApi['Bootstrap'];
/** A signed-in device. */
export type SignedIn = IdentityApi['Device'];
export interface Request {
    body?: object;
    device?: Device;
    token?: string;
    /** The ETag for If-Match. A service that has sent none refuses that header field. */
    version?: string;
    onResponse?: (headers: Record<string, string>, body: unknown) => void;
    once?: boolean;
}
/** An `unauthorized` whose cause is that the organization admits only managed devices. */
export declare class UnmanagedFailure extends Failure {
}
export declare class Identity {
    private readonly domain;
    private readonly asking;
    private nonce;
    constructor(known: Known, origin: string, connect?: Way['connect']);
    /** Repeats a request that found the queue of password hashes full, as when a whole office signs in. */
    request<T>(method: string, path: string, request?: Request): Promise<T>;
    private attemptRequest;
    close(): void;
    disableKeepAlive(): void;
    private send;
}
/** Returns the lines of a problem that a Failure omits: the invalid members, and the hint. */
export declare function explainProblem(body: unknown): string[];
export {};
