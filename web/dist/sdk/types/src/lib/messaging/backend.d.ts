import type { Agent } from '../account/agent.js';
import type { Kms } from '../account/kms.js';
import type { HistorySource } from './fallback.js';
import type { Keyring } from './keyring.js';
import type { OutboxStore } from './outboxstore.js';
import type { PendingMarks } from './unread.js';
export interface Backend {
    /** Keeps `Space.reads` up to date, which costs requests and memory that the SDK does not need. */
    readonly tracksThreads?: boolean;
    /** Removes the text that stands for a quote. Programs that use the SDK need it. */
    readonly showsQuotes?: boolean;
    /** Keeps only a part of the members of a large space in `Members.current`. */
    readonly pagesMembers?: boolean;
    /** Leaves it to views to load the reactions that a message does not carry, with `Space.reactions`. */
    readonly defersReactions?: boolean;
    /** The offline cache. The SDK has none. */
    readonly cache?: HistorySource;
    readonly marks?: PendingMarks;
    /** False if the outbox ends with the client. */
    readonly storesOutbox?: boolean;
    /** The origin of the appliance. */
    readonly origin: string;
    /** The signed-in account, as USER@DOMAIN. */
    readonly account: string;
    readonly agent: Pick<Agent, 'authorization' | 'findPeople' | 'lookUpPeople' | 'signOut'>;
    readonly kms: Pick<Kms, 'resource' | 'queryMembers' | 'createResource' | 'authorize' | 'deauthorize' | 'demoteModerator' | 'certifyRoles' | 'markResource' | 'listChanges'>;
    readonly keyring: Pick<Keyring, 'seal' | 'open'>;
    readonly outbox: Pick<OutboxStore, 'list' | 'add' | 'setError' | 'remove'>;
}
