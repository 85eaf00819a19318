import type { FollowedGroup, MemberQuery, Recovery, Resource } from '../account/kms.js';
import type { Services } from './services.js';
export interface AccessState {
    /** Whether any person of the hosting organization can join. */
    readonly open: boolean;
    /** The types of that organization's plaintext services that have consent. */
    readonly services: readonly string[];
    /** Present if one officer of that organization can give consent alone. */
    readonly singleAdministrator?: true;
    /** Present if the members follow a directory group. */
    readonly group?: FollowedGroup;
}
export declare class Access {
    /** Null until the KMS has answered. */
    current: AccessState | null;
    /** Set if the KMS may lack earlier keys and member changes. */
    recovery: Recovery | undefined;
    /** Whether the KMS has refused the last request for the resource. */
    isRefused: boolean;
    private readonly services;
    private readonly uri;
    private requested;
    private applied;
    constructor(services: Services, uri: string);
    /** Retrieves the space's resource with all authorizations, and updates `current`. */
    fetchResource(): Promise<Resource>;
    /** Like `fetchResource`, with only the selected authorizations. */
    queryResource(query?: MemberQuery): Promise<Resource>;
    private adoptResource;
}
