import { Activity } from './activity.js';
import { Directory } from './directory.js';
import type { ExportProgress } from './export.js';
import type { Content, Message } from './message.js';
import { Outbox } from './outbox.js';
import { Push } from './push.js';
import type { SearchQuery, SearchResults } from './search.js';
import { Space } from './space.js';
/** A message to send. */
export interface Draft extends Content {
    /** The sequence number of the message to reply to. */
    readonly thread?: number;
}
/** A new group space. */
export interface NewGroup {
    /** The title. */
    readonly title: string;
    /** The accounts besides the creator, who becomes the moderator. */
    readonly members: readonly string[];
    /** Lets only moderators change the title and the members. It cannot be changed later. */
    readonly moderated?: boolean;
}
/** The events of a {@link MessagingClient}, with the arguments of their listeners. */
export interface MessagingEvents {
    /** Any state of the client has changed. */
    change: [];
    /** A message is new or has changed. Each is reported as new once, in the order of its space. */
    message: [space: Space, message: Message, isNew: boolean];
    /** The account has left a space or was removed from it. */
    left: [space: Space];
    /** The client was closed, or its session has ended. It does not reconnect. */
    close: [];
}
/** End-to-end encrypted spaces. The client reconnects by itself and then reads what it missed. */
export declare class MessagingClient {
    /** The signed-in account: its opaque user ID, `@`, and its organization. */
    readonly account: string;
    /** The organization's directory. */
    readonly directory: Directory;
    /** The messages that have not been sent yet. */
    readonly outbox: Outbox;
    /** Typing and presence. */
    readonly activity: Activity;
    /** Web Push notifications on this device. */
    readonly push: Push;
    private readonly socket;
    private readonly followers;
    private readonly listeners;
    private resyncTimer;
    private resyncFailures;
    private changePending;
    private wasConnected;
    private closed;
    private closing;
    private constructor();
    /** The account's spaces, the most recently active first. */
    get spaces(): Space[];
    /** Whether the event socket is connected. */
    get connected(): boolean;
    /** Adds a listener, and returns a function that removes it. */
    on<K extends keyof MessagingEvents>(event: K, listener: (...args: MessagingEvents[K]) => void): () => void;
    /** Returns one of the account's spaces. */
    getSpace(id: string): Space | undefined;
    /** Creates a group space. Members beyond the first 1000 are added afterwards; if that fails, the space remains. */
    createGroup({ title, members: all, moderated }: NewGroup): Promise<Space>;
    /** Returns the direct space with an account, and creates it if there is none. */
    openDirect(account: string): Promise<Space>;
    /**
     * Puts a message into the outbox and returns its ID, also while offline. The messages of a space
     * are sent once, in the order of these calls.
     */
    send(space: Space, { thread, ...content }: Draft): Promise<string>;
    /** Searches the account's spaces. A new message can be found shortly after it is sent. */
    search(query: SearchQuery): Promise<SearchResults>;
    /**
     * Returns all the account's spaces and their files, decrypted, as a ZIP archive. It marks content that
     * cannot be decrypted. If the stream fails, the archive is incomplete and cannot be opened.
     */
    export(progress?: (state: ExportProgress) => void): ReadableStream<Uint8Array<ArrayBuffer>>;
    /** Replaces the connection at once. Call it when the network has changed. */
    reconnect(): void;
    /**
     * Disconnects. The device stays signed in, and the outbox stays stored. A bot or a signed user stores
     * nothing, so its client first sends the outbox for up to 5 seconds, and rejects if a message is lost.
     */
    close(): Promise<void>;
    /** Disconnects, signs the device out and erases the outbox. */
    signOut(): Promise<void>;
    private emit;
    private scheduleChange;
    private register;
    private follow;
    private drop;
    private listSpaces;
    private refreshSpace;
    private resync;
    private resyncLater;
    private guard;
    private handleEvent;
}
