/** An account that can fetch the keys of a space. */
export interface Member {
    /** The account, as USER@DOMAIN. */
    readonly account: string;
    /** Whether the member is a moderator. */
    readonly moderator: boolean;
    /** The sequence number up to which the member has read. */
    readonly read: number;
    /** The member who added this one, according to the KMS. Empty for the creator, or without a record. */
    readonly addedBy?: string;
}
/** Manages the members of a space. Each change is made at the KMS first, then at the appliance. */
export declare class Members {
    private readonly services;
    private readonly space;
    private readonly writer;
    private readonly path;
    private readonly positions;
    private listed;
    /** The count of `changes` that `listed` includes, and the sum of the read positions that were fetched. */
    private readonly version;
    private absent;
    private requests;
    private readonly readState;
    /** The restore of the KMS, or '', after which `load` has checked a large space. */
    private checkedRestore;
    /** The members, which the client keeps up to date after the first `list`. Null until then. */
    get current(): readonly Member[] | null;
    /** The disabled or deleted accounts that rejoin when they are active again, unless `remove` is called. Updated with `current`. */
    get suspended(): readonly string[];
    /** Returns the members according to the KMS, oldest first, and repairs an interrupted change. */
    list(): Promise<readonly Member[]>;
    /** Adds accounts, which can then read the whole history. Over 200 are added in batches, and a failure leaves the earlier ones. */
    add(...accounts: string[]): Promise<void>;
    /** Makes accounts moderators, and adds those that are not members. */
    promote(...accounts: string[]): Promise<void>;
    /** Makes a moderator, who may be the own account, a participant. Fails with `last_moderator` unless another one remains. */
    demote(account: string): Promise<void>;
    /**
     * Removes a member, who can then fetch no key of the space. Removing the own account leaves the
     * space; if that is its last moderator, the longest-standing member succeeds it. An account of
     * another organization can only leave, and the next member who lists or writes removes it at the KMS.
     * Only a moderator can remove the last moderator.
     */
    remove(account: string): Promise<void>;
    private update;
    private adoptList;
    private adoptPositions;
    private get isGuest();
    private get trustsRoles();
    private repairRoles;
    private checkHost;
    private confirmDepartures;
    private completeDepartures;
    private checkGroup;
    private fetchAuthorizations;
    private prepareChange;
    private repair;
    private submitRepair;
    private authorize;
    private authorizeBatch;
    private deauthorize;
    private change;
}
