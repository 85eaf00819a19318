import type { Message } from './message.js';
import type { ServiceChannel } from './servicechannel.js';
import type { Space } from './space.js';
/** Selects the messages that have all words and quoted phrases of `text`. */
export interface SearchQuery {
    /** At most 1024 bytes and 32 words. `AND` is implied, `OR` separates alternatives, and `-word` excludes messages. */
    readonly text: string;
    /** The ID of a space. By default, all spaces that the account belongs to now. */
    readonly space?: string;
    /** The sender's account. */
    readonly sender?: string;
    /** Only earlier messages match: a time, or the `next` of the previous page. */
    readonly before?: Date | string;
    /** 1 to 50. The default is 20. */
    readonly limit?: number;
}
/** A message that matches a query. */
export interface SearchHit {
    /** The space of the message. */
    readonly space: Space;
    /** The message. */
    readonly message: Message;
    /** The matching words of its text and file names, for {@link locateMatches}. */
    readonly matches: readonly string[];
}
/** A page of hits. */
export interface SearchResults {
    /** Newest first. */
    readonly hits: readonly SearchHit[];
    /** The `before` of the next page, or empty if there is none. */
    readonly next: string;
    /** Whether the query reached the service's work limit, so that matches may be missing. */
    readonly incomplete: boolean;
    /** Set if a searched space has messages that are not indexed yet. */
    readonly indexing?: boolean;
    /**
     * `loaded`: only the messages in this client's timelines were searched, without inflected forms, because
     * the organization has not enabled search or another organization hosts the selected space.
     * `all`: the index was searched, which covers the spaces that the own organization hosts.
     */
    readonly scope: 'all' | 'loaded';
}
/** `spaces` are those of the account. */
export declare function searchMessages(channel: ServiceChannel, spaces: readonly Space[], query: SearchQuery): Promise<SearchResults>;
