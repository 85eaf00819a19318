import type { Identity } from '../schema.js';
import type { Device } from './device.js';
import type { Grant, Request } from './identity.js';
import type { Vault } from './vault.js';
export type FactorMethod = SecondFactorStep['methods'][number];
/** The service asks for a second factor. With `enroll`, the account has none and must add one. */
export type SecondFactorStep = Identity['SecondFactorStep'];
/**
 * The result of a step, for the page. Without `secondFactor` and `recoveryCodes`, the user is signed in.
 * Recovery codes are shown once, and `finish` then signs the user in.
 */
export type SignInProgress = Omit<Identity['SignInStep'], 'session'>;
export interface SignInHost {
    readonly vault: Vault;
    readonly deviceName: string;
    request<T>(method: string, path: string, request: Request): Promise<T>;
    /** Runs work while no other tab runs any. */
    alone(work: () => Promise<void>): Promise<void>;
    /** Stores the session and tells the page. */
    openSession(grant: Grant, device: Device): Promise<void>;
}
export declare class PendingSignIn {
    readonly host: SignInHost;
    private device;
    private reserved;
    private withheld;
    constructor(host: SignInHost);
    get deviceName(): string;
    /** Returns the key of the next sign-in. Confirming that sign-in also confirms a password that the key has set. */
    reserveKey(): Promise<Device>;
    /** Creates the device key of a new sign-in. */
    start(): Promise<void>;
    /** Stores that key for a flow, so that it survives the navigation to an identity provider. */
    storeKey(flow: string): Promise<void>;
    /** Continues the sign-in of a flow. */
    loadKey(flow: string): Promise<void>;
    /** Posts a request with a proof of that key. `once` forbids sending it again if the response is lost. */
    post<T>(path: string, body: object, once?: boolean): Promise<T>;
    /** Posts a request whose response is a SignInStep, and signs in if that has a session. */
    step(path: string, body: object, once?: boolean): Promise<SignInProgress>;
    /** Opens the session that the last step has returned, if any. */
    finish(): Promise<void>;
}
