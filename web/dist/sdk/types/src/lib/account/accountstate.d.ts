import type { LockStatus } from './applock.js';
import type { Feature, User } from './identity.js';
export interface AccountState {
    /** Whether this appliance has accounts at all. */
    readonly service: 'unknown' | 'none' | 'there';
    readonly user: User | null;
    /** The stored sign-in has been read, so a null `user` is a guest. */
    readonly restored?: boolean;
    readonly device: string;
    /** Of the identity service that this browser has pinned; empty if it has none. */
    readonly fingerprint: string;
    /** Why nobody is signed in any more: signed out elsewhere, unused for too long, or blocked by the device policy. */
    readonly ended: '' | 'revoked' | 'idle' | 'unmanaged';
    readonly disabledFeatures?: readonly Feature[];
    /** The timeout of the application lock; 0 if the organization requires none. */
    readonly lockSeconds?: number;
    /** A page that starts locked learns nothing else until it is unlocked. */
    readonly lock?: LockStatus;
    /** Copying and downloads are turned off on this device. */
    readonly restricted?: boolean;
    /** For single sign-on: when the session must have returned to its identity provider. From then on, messaging waits. */
    readonly providerDueAt?: number | undefined;
    /** The idle timeout is about to end the session. */
    readonly idleWarning?: boolean;
    /** Domains and fingerprints, when the service that answers is not the one that this browser knows. */
    readonly changed: {
        readonly known: readonly string[];
        readonly offered: readonly string[];
        readonly isPinned?: boolean;
    } | null;
    /** Under sotto-client without a pin: the domain and fingerprints that the user must confirm before the first sign-in. */
    readonly unverifiedService?: readonly string[] | null;
}
export declare const nobody: AccountState;
