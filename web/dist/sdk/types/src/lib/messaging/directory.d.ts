/** An entry of the directory. */
export interface Person {
    /** The account, as USER@DOMAIN. */
    readonly account: string;
    /** The display name. */
    readonly name: string;
    /** The email address. */
    readonly email: string;
    /** The name that a federated organization gives itself; absent for the own. Only the account's domain is verified. */
    readonly organization?: string;
}
/** Finds the accounts of the own organization and of federated ones. */
export declare class Directory {
    private readonly services;
    private readonly suffix;
    private readonly cache;
    private restored;
    private readonly requested;
    /** The cached accounts that `get` looks up again. */
    private readonly expired;
    private readonly namesakes;
    private readonly withSharedName;
    private batch;
    /** Returns up to 20 active accounts whose name or address contains the text. A whole address also finds a federated account. */
    find(text: string): Promise<Person[]>;
    /** Returns the entries of accounts, omitting deleted ones and those of organizations that are not federated. */
    lookUp(...accounts: string[]): Promise<Person[]>;
    /** Returns a cached entry, or null if none exists. Undefined starts a lookup, after which `change` fires. */
    get(account: string): Person | null | undefined;
    private lookUpBatch;
    private remember;
}
