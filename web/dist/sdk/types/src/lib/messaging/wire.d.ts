import type { Messaging } from '../schema.js';
export declare const basePath = "/api/v1/messaging";
export declare const maxMessageBytes: number;
export declare const maxMentions = 100;
export declare const mentionAll = "all@mention.invalid";
export declare const mentionHere = "here@mention.invalid";
export declare const maxMembers = 10000;
/** A space with more members is large: no ordinary action lists them. It also bounds the members of a request. */
export declare const maxListedMembers = 1000;
export declare const maxPageSize = 200;
export declare const maxWatched = 200;
/** The messages of a space that cause a notification. */
export type Notify = 'all' | 'mentions' | 'none';
/** The presence of an account, over all its devices. */
export type Presence = 'active' | 'away' | 'offline';
export type Role = Member['role'];
export type WhiteboardEntry = Messaging['WhiteboardEntry'];
export type WhiteboardPage = Messaging['WhiteboardPage'];
/** `key` is a key URI, and `data` is base64. */
export type Sealed = Messaging['Sealed'];
export type Space = Messaging['Space'];
export type Retention = Messaging['Retention'];
export type Spaces = Messaging['Spaces'];
export type Member = Messaging['Member'];
export type Members = Messaging['Members'];
export type MemberChange = Messaging['MemberChange'];
export type NewSpace = Messaging['NewSpace'];
export type Message = Messaging['Message'];
export type Reactions = Messaging['Reactions'];
export type ReactionChanges = Messaging['ReactionChanges'];
/** `previous` is the version of the message before the change. */
export type ReactionEvent = Messaging['ReactionChange'] & {
    previous: number;
};
export type Unread = Messaging['Unread'];
export type UnreadThread = Messaging['UnreadThread'];
export type UnreadMention = Messaging['UnreadMention'];
export type AccountStatus = Messaging['AccountStatus'];
/** Shows an account as active without suppressing Web Push. */
export type PresenceActivity = '' | 'background' | 'meeting';
export type Messages = Messaging['Messages'];
export type Problem = Partial<Messaging['Problem']>;
export type Command = {
    type: 'authenticate';
    authorization: string;
    proof: string;
} | {
    type: 'presence';
    state: Presence;
    activity?: PresenceActivity;
} | {
    type: 'watch';
    accounts: readonly string[];
    details: boolean;
} | {
    type: 'typing';
    space: string;
    thread: number;
};
export type Event = {
    type: 'ready';
} | {
    type: 'refused';
    error: Problem;
    nonce?: string;
} | {
    type: 'message';
    space: string;
    message: Message;
} | {
    type: 'reactions';
    space: string;
    sequence: number;
    reactions: ReactionEvent;
} | {
    type: 'space';
    space: string;
} | {
    type: 'invitations';
} | {
    type: 'person';
    account: string;
} | {
    type: 'xmpp';
} | {
    type: 'phone';
} | {
    type: 'call';
    space: string;
    sequence: number;
} | {
    type: 'whiteboard';
    space: string;
    sequence: number;
    whiteboard?: Messaging['WhiteboardWrite'];
} | {
    type: 'preview';
    space: string;
    sequence: number;
} | {
    type: 'read';
    space: string;
    account: string;
    sequence: number;
} | {
    type: 'typing';
    space: string;
    account: string;
    thread?: number;
} | {
    type: 'presence';
    account: string;
    state: Presence;
    activity?: PresenceActivity;
} | {
    type: 'status';
    statuses?: AccountStatus[];
} | {
    type: 'resync';
};
export declare const isSpaceId: (id: string) => boolean;
export declare const domainOf: (account: string) => string;
export declare const resourceOf: ({ domain, id }: Space) => string;
/** In a large space, the mention of all members stands for their accounts. Bots are given no such message. */
export declare const includesAccount: (mentioned: readonly string[], account: string) => boolean;
