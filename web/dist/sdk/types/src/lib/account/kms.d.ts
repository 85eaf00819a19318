import type { Device } from './device.js';
import type { Way } from './line.js';
import type { Known } from './trust.js';
export type Role = 'participant' | 'moderator';
/** A key and what is known of it. */
export interface Key {
    uri: string;
    key: CryptoKey | null;
    userId?: string;
    resourceUri?: string;
    createDate?: string;
    bindDate?: string;
    expirationDate?: string;
}
/** Only `queryMembers` reports `addedBy` and `suspended`. */
export interface Authorization {
    uri: string;
    resourceUri: string;
    authId: string;
    role: Role;
    createDate: string;
    addedBy?: string;
    suspended?: boolean;
}
/** Selects the authorizations of up to 200 users, or a page of up to 200. Empty: none. */
export interface MemberQuery {
    authIds?: readonly string[];
    after?: number;
    count?: number;
    digest?: true;
}
/** The directory group that a resource follows. `state` is `current`, `waiting` or `deleted`. */
export interface FollowedGroup {
    id: string;
    name?: string;
    state?: string;
}
/** A member's statement about the kind of space that a resource protects. */
export type Mark = 'direct' | 'group' | 'recording' | 'open' | 'closed' | 'confirmed';
/** The record that a user was added or removed. `actorId` is absent if no member did it. */
export interface MemberChange {
    authId: string;
    actorId?: string;
    removed?: boolean;
    suspendedUri?: string;
    date: string;
}
/** The title of a space, with `data` in base64url. */
export interface EncryptedTitle {
    keyUri: string;
    sender: string;
    data: string;
}
/** When a resource was restored from a backup or created again, and who has confirmed its members since. */
export interface Recovery {
    restoreDate: string;
    confirmedBy?: string;
    confirmDate?: string;
}
export interface Resource {
    uri: string;
    reservedFor?: string;
    moderated?: boolean;
    fixed?: boolean;
    open?: boolean;
    services?: readonly string[];
    singleAdministrator?: boolean;
    recovery?: Recovery;
    group?: FollowedGroup;
    memberCount?: number;
    foreignCount?: number;
    memberDigest?: string;
    currentKeyUri?: string;
    keyUris: readonly string[];
    authorizations: readonly Authorization[];
    more?: boolean;
}
/** A resource to be made with its members and keys, all or nothing. */
export interface NewResource {
    authIds?: readonly string[];
    moderatorIds?: readonly string[];
    moderated?: boolean;
    keyUris?: readonly string[];
    count?: number;
    /** The only type of service that gets the keys. Of the users, only the creator does. */
    reservedFor?: string;
}
/** A writer that is no member, such as an incoming webhook. It is paused while its owner is none either. */
export interface Source {
    id: string;
    name: string;
    ownerId: string;
    createDate: string;
    useDate?: string;
    paused?: boolean;
    mail?: boolean;
    senders?: string;
}
/** An administrative command. `bearer` is the cloud token, and `input` is JSON text. */
export interface Command {
    name: string;
    bearer: string;
    officer?: string;
    input?: string;
}
/** Who asks: the token is asked for again before each request. One that the service has refused is not to come again. */
export interface Caller {
    id: string;
    device: Device;
    token(refused?: string): Promise<string>;
}
export declare class Kms {
    private readonly caller;
    private readonly asking;
    private readonly fetchKey;
    private readonly markDirect;
    private shown;
    private refused;
    constructor(known: Known, origin: string, caller: Caller, connect?: Way['connect'], fetchRoots?: Way['fetchRoots']);
    createKeys(count: number, resourceUri?: string): Promise<Key[]>;
    key(uri: string): Promise<Key>;
    /** A key for HKDF, the resource that it is bound to, and its creator. */
    derivationKey(uri: string): Promise<{
        resourceUri: string;
        key: CryptoKey;
        origin?: {
            userId?: string;
            clientId?: string;
        };
    }>;
    /** Binds a key that this user has made; it becomes the current one. */
    bindKey(uri: string, resourceUri: string): Promise<Key>;
    createResource(wanted: NewResource): Promise<Resource>;
    resource(uri: string): Promise<Resource>;
    /** Returns a resource with selected authorizations and, for up to 16 `authIds`, their latest changes. */
    queryMembers(uri: string, { after, ...query }: MemberQuery): Promise<Resource & {
        changes: readonly MemberChange[];
    }>;
    /** Makes the members of a resource follow a directory group, or none if its ID is empty. */
    followGroup(uri: string, groupId: string): Promise<void>;
    /** The latest keys of a resource, bound in [after, before). */
    resourceKeys(uri: string, range?: {
        count?: number;
        boundAfter?: string;
        boundBefore?: string;
    }): Promise<Key[]>;
    authorize(resourceUri: string, authIds: readonly string[], role?: Role): Promise<readonly Authorization[]>;
    /** Lets a user fetch nothing more; returns the new current key. */
    deauthorize(authorizationUri: string): Promise<string>;
    /** Makes a moderator a participant. Fails with `conflict` for the last one. */
    demoteModerator(authorizationUri: string): Promise<void>;
    /** Returns the ticket from which the appliance copies the moderators, in base64url. */
    certifyRoles(uri: string, challenge: string): Promise<string>;
    markResource(uri: string, mark: Mark): Promise<void>;
    /** Has the KMS decrypt the title of an open resource. Fails with `forbidden` unless the user may join. */
    readTitle(uri: string, title: EncryptedTitle): Promise<string>;
    /** Joins an open resource, and returns the ticket for the appliance in base64url. */
    joinResource(uri: string, title: EncryptedTitle, challenge: string): Promise<string>;
    /** Succeeds if the user could create a resource again. Fails with `conflict` if the KMS knows it. */
    checkLost(uri: string): Promise<void>;
    /** Creates a lost resource again, with a new key. Fails with `conflict` if the KMS knows it. */
    recreateResource(uri: string, wanted: Pick<NewResource, 'authIds' | 'moderatorIds' | 'moderated'>): Promise<void>;
    /** Returns a page of the member changes, oldest first, skipping the first `after`. */
    listChanges(uri: string, after: number): Promise<readonly MemberChange[]>;
    listSources(uri: string, mail: boolean): Promise<{
        sources?: readonly Source[];
        mailDomain?: string;
    }>;
    changeSource(method: 'create' | 'update' | 'delete', uri: string, source: {
        id?: string;
        name?: string;
        secret?: string;
        mail?: true;
        senders?: string;
    }): Promise<void>;
    /** Runs a command of docs/reference/kms-commands.md, and returns its output. It is not repeated after a lost response. */
    runCommand(command: Command): Promise<string>;
    close(): void;
    disableKeepAlive(): void;
    /** A resource with many users comes in several answers. */
    private whole;
    private ask;
    private send;
    private reach;
    private greet;
}
