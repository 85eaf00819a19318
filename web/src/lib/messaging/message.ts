// Decrypted messages. Any member can write any plaintext, so each field is validated.

import { Failure } from '../api';
import { maxFiles, parseAttachments } from './attachment';
import type { Attachment } from './attachment';
import { parseCallContent } from './callcontent';
import type { CallContent } from './callcontent';
import { measureSealed } from './envelope';
import type { Context, Plaintext } from './envelope';
import type { Keyring } from './keyring';
import { parseQuote } from './quote';
import type { Quote } from './quote';
import { isSource } from './source';
import { maxMentions, maxMessageBytes } from './wire';
import type * as wire from './wire';
import { parseUndelivered } from './xmpp';
import type { Undelivered } from './xmpp';

/** The encrypted part of a message. */
export interface Content {
  /** Markdown, in which `<@ACCOUNT>` is a mention. */
  readonly text: string;
  /** The accounts to notify. The appliance sees them. */
  readonly mentions?: readonly string[];
  /** The URL of a meeting that members are invited to join. */
  readonly meeting?: string;
  /** @internal */
  readonly call?: CallContent;
  /** @internal The message is the card of a whiteboard, and its text is the name. */
  readonly whiteboard?: boolean;
  /** @internal The message that this one quotes. */
  readonly quote?: Quote;
  /** @internal It counts only in a message of an XMPP contact. */
  readonly undelivered?: Undelivered;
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
  readonly webhook?: { readonly name: string; readonly username?: string; readonly mail?: boolean };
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
  /** @internal Set if the message does not carry all its reactions. */
  readonly reactionsVersion?: number;
}

const maxEmojiLength = 32;

const listStrings = (value: unknown): string[] => (Array.isArray(value) ? value.filter((item): item is string => typeof item === 'string') : []);

function parseContent(plaintext: Plaintext | null): Content | null {
  const { text = '', mentions, meeting } = plaintext ?? {};
  if (!plaintext || typeof text !== 'string') return null;
  const call = parseCallContent(plaintext['call']);
  const files = parseAttachments(plaintext['files']);
  const quote = parseQuote(plaintext['quote']);
  const undelivered = parseUndelivered(plaintext['undelivered']);
  return {
    text, mentions: listStrings(mentions), ...(call && { call }), ...(quote && { quote }), ...(undelivered && { undelivered }),
    ...(plaintext['whiteboard'] === true && { whiteboard: true }),
    ...(files.length > 0 ? { files } : {}), ...(typeof meeting === 'string' && meeting ? { meeting } : {}),
  };
}

/** Fails with `too_large` if the appliance would refuse the content. */
export function checkContent(content: Content): void {
  if (measureSealed(content) > maxMessageBytes) throw new Failure('too_large', `a message has at most ${maxMessageBytes} bytes of ciphertext`);
  if ((content.files?.length ?? 0) > maxFiles) throw new Failure('too_large', `a message has at most ${maxFiles} files`);
  if ((content.mentions?.length ?? 0) > maxMentions) throw new Failure('too_large', `a message has at most ${maxMentions} mentions`, 0, 'too-many-mentions');
}

export function reactionsContext(target: Pick<Message, 'sender' | 'id'>): Pick<Context, 'purpose' | 'message'> {
  return { purpose: 'reactions', message: `${target.sender}/${target.id}` };
}

/** Returns one member's reactions, or none if they are unreadable. */
export async function decryptEmoji(keyring: Pick<Keyring, 'open'>, resource: string, target: Pick<Message, 'sender' | 'id'>, { sender, content }: wire.Reactions): Promise<string[]> {
  const emoji = listStrings((await keyring.open({ ...reactionsContext(target), resource, sender }, content))?.['emoji']);
  return [...new Set(emoji)].filter((one) => one && one.length <= maxEmojiLength);
}

/** Fails only if the KMS cannot be asked. */
export async function decryptMessage(keyring: Pick<Keyring, 'open'>, resource: string, stored: wire.Message): Promise<Message> {
  const { sequence, version, id, kind, sender, thread = 0, replies = 0, revision = 0 } = stored;
  const [plaintext, reacted] = await Promise.all([
    stored.content ? keyring.open({ purpose: 'message', resource, sender, message: id, thread, revision }, stored.content) : null,
    Promise.all((stored.reactions ?? []).map(async (r) => ({ account: r.sender, emoji: await decryptEmoji(keyring, resource, stored, r) }))),
  ]);
  const reactions = new Map<string, string[]>();
  for (const { account, emoji } of reacted) {
    for (const one of emoji) reactions.set(one, [...reactions.get(one) ?? [], account]);
  }
  const content = parseContent(plaintext);
  const deleted = Boolean(stored.deletedBy);
  return {
    sequence, version, id, kind, sender, thread, replies, revision, accounts: stored.accounts ?? [], content, reactions, deleted,
    ...(stored.deletedByRule ? { deletedByRule: true } : {}),
    ...(stored.omitted ? { omitted: stored.omitted } : {}),
    ...(stored.reactionsVersion ? { reactionsVersion: stored.reactionsVersion } : {}),
    created: new Date(stored.created), unreadable: kind === 'text' && !deleted && !content,
    ...(plaintext && isSource(sender) && { webhook: plaintext['webhook'] as Message['webhook'] }), // the keyring has set it
  };
}

/** Fails with `bad_request` if a title consists of white space. The appliance cannot read it. */
export function checkTitle(title: string): void {
  if (title && !title.trim()) throw new Failure('bad_request', 'a title cannot consist of white space');
}
