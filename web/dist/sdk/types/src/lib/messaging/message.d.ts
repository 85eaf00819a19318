import type { Attachment } from './attachment.js';
import type { Context } from './envelope.js';
import type { Keyring } from './keyring.js';
import type * as wire from './wire.js';
/** The encrypted part of a message. */
export interface Content {
    /** Markdown, in which `<@ACCOUNT>` is a mention. */
    readonly text: string;
    /** The accounts to notify. The appliance sees them. */
    readonly mentions?: readonly string[];
    /** The URL of a meeting that members are invited to join. */
    readonly meeting?: string;
    /** At most ten files, each from an `Upload` to this space. */
    readonly files?: readonly Attachment[];
}
/** The state of a message. */
export interface Message {
    /** The position in the space, from 1. */
    readonly sequence: number;
    /** The version of the space at the last change of this message. */
    readonly version: number;
    /** The random ID that the sender chose. */
    readonly id: string;
    /** `text`, or the appliance's unauthenticated notices `joined` and `left`. Ignore other kinds. */
    readonly kind: string;
    /** The sender's account. For a notice, the member in `changedBy`, or empty if there are several. */
    readonly sender: string;
    /** Set if an incoming webhook or a mail address is the sender. `name` is the KMS's word, and `username` only the claim of the request or the From field. */
    readonly webhook?: {
        readonly name: string;
        readonly username?: string;
        readonly mail?: boolean;
    };
    /** The time at which the appliance stored it. */
    readonly created: Date;
    /** The sequence number of the message that it replies to, or 0. */
    readonly thread: number;
    /** The number of replies, including deleted ones. */
    readonly replies: number;
    /** The number of edits. */
    readonly revision: number;
    /** Whether the sender, a moderator or a policy has deleted it. */
    readonly deleted: boolean;
    /** Set if a rule of data loss prevention has deleted it. */
    readonly deletedByRule?: boolean;
    /** Whether the content fails authentication, is malformed, or has a key that the KMS withholds. */
    readonly unreadable: boolean;
    /** Null for a notice, and for a deleted or unreadable message. */
    readonly content: Content | null;
    /** The accounts that joined or left, or that the appliance notifies of a mention. In a space of over 1000 members, a group mention can stand for them. */
    readonly accounts: readonly string[];
    /** For a notice in a space of over 1000 members, the number of further accounts that joined or left. */
    readonly omitted?: number;
    /** For a notice, the member who added or removed each account, according to the KMS. */
    readonly changedBy?: ReadonlyMap<string, string>;
    /** The accounts that have reacted, by emoji. */
    readonly reactions: ReadonlyMap<string, readonly string[]>;
}
/** Fails with `too_large` if the appliance would refuse the content. */
export declare function checkContent(content: Content): void;
export declare function reactionsContext(target: Pick<Message, 'sender' | 'id'>): Pick<Context, 'purpose' | 'message'>;
/** Returns one member's reactions, or none if they are unreadable. */
export declare function decryptEmoji(keyring: Pick<Keyring, 'open'>, resource: string, target: Pick<Message, 'sender' | 'id'>, { sender, content }: wire.Reactions): Promise<string[]>;
/** Fails only if the KMS cannot be asked. */
export declare function decryptMessage(keyring: Pick<Keyring, 'open'>, resource: string, stored: wire.Message): Promise<Message>;
/** Fails with `bad_request` if a title consists of white space. The appliance cannot read it. */
export declare function checkTitle(title: string): void;
