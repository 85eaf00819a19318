// The copy of a meeting's chat in the thread of the call's card.

import { base64url, utf8 } from '../../../lib/account/bytes';
import { Failure } from '../../../lib/api';
import type { Content, Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { maxMessageBytes, maxPageSize } from '../../../lib/messaging/wire';
import type { ChatLine } from '../../../lib/wire';

export const maxPartBytes = maxMessageBytes - 1024;
const indent = '  ';

/** Includes the time, because a room that has been empty numbers its messages from 1 again. */
export const identifyLine = ({ id, at }: ChatLine): string => `${at}.${id}`;

// The indentation keeps a message from posing as another participant's.
export const formatLine = ({ name, text }: Pick<ChatLine, 'name' | 'text'>): string => `${name.replace(/\s+/g, ' ').trim().replaceAll(': ', ':\u00a0')}: ${text.replaceAll('\n', `\n${indent}`)}`;

export function parseCopy(copy: string): { name: string; text: string }[] {
  return copy.split(/\n(?! {2})/).map((entry) => {
    const [prefix = '', name = ''] = /^(.*?): /.exec(entry) ?? [];
    return { name, text: entry.slice(prefix.length).replaceAll(`\n${indent}`, '\n') };
  });
}

/** One message of a copy, with what the appliance needs for erasure and for the read state. */
export interface Part { readonly id: string; readonly content: Content; readonly authors: string[]; readonly until: number }

export interface CopyTarget extends Pick<Space, 'history'> { submitPart(part: Part): Promise<Message> }

/** Returns a part with as many of the first lines as fit. */
function composePart(id: string, lines: readonly ChatLine[]): Part {
  let bytes = 0;
  const part = lines.filter((line, i) => (bytes += utf8(JSON.stringify([formatLine(line), identifyLine(line)])).length) <= maxPartBytes || i === 0);
  return {
    id,
    content: { text: part.map(formatLine).join('\n'), call: { kind: 'chat', lines: part.map(identifyLine) } },
    authors: [...new Set(part.map(({ user = '' }) => user))].filter((user) => /^[\w.:-]+$/.test(user)), // a guest can claim any text
    until: part.at(-1)!.at,
  };
}

async function derivePartId(card: Pick<Message, 'id'>, part: number): Promise<string> {
  return base64url(new Uint8Array(await crypto.subtle.digest('SHA-256', utf8(`sotto call chat ${card.id} ${part}`))));
}

export async function readReplies(space: Pick<Space, 'history'>, thread: number): Promise<Map<string, Message>> {
  const replies: Message[] = [];
  for (let more = true; more;) {
    const page = await space.history({ thread, after: replies.at(-1)?.sequence ?? thread, limit: maxPageSize });
    replies.push(...page.messages);
    more = page.more && page.messages.length > 0;
  }
  return new Map(replies.map((reply) => [reply.id, reply]));
}

/**
 * Posts the lines that no member has posted. All members derive the same ID for the next part, and
 * the appliance stores an ID once. Nothing follows a deleted part, whose lines would reappear.
 */
export async function postChatCopy(space: CopyTarget, card: Pick<Message, 'id' | 'sequence'>, lines: readonly ChatLine[]): Promise<void> {
  const thread = card.sequence;
  const replies = await readReplies(space, thread);
  for (let part = 0, missing = lines; missing.length > 0; part++) {
    const id = await derivePartId(card, part);
    const stored = replies.get(id) ?? await space.submitPart(composePart(id, missing)).catch(async (e: unknown) => {
      if (!hasCode(e, 'conflict')) throw e;
      return (await readReplies(space, thread)).get(id);
    });
    if (!stored) throw new Failure('conflict', 'the ID of the chat copy is in use outside the thread');
    if (stored.content?.call?.kind !== 'chat') return;
    const posted = new Set(stored.content.call.lines);
    missing = missing.filter((line) => !posted.has(identifyLine(line)));
  }
}
