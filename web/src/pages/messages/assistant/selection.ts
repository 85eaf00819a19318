// Selects the messages to summarize. The user's own client reads them, so they are only what the user may read.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import { isSource } from '../../../lib/messaging/source';
import type { Space } from '../../../lib/messaging/space';
import { maxPageSize } from '../../../lib/messaging/wire';
import { toTypedText } from '../history/body';
import { nameOf } from '../people/names';
import type { SummarizedMessage } from './service';
import { parseSummary } from './summarycard';

const maxMessages = 2000;
const maxRecentMessages = 100;
/** With its padding, the request stays below the limit of the service channel. */
const maxBytes = 200_000;

export interface Selection {
  readonly kind: 'thread' | 'transcript' | 'recent';
  readonly thread: number;
  readonly messages: readonly SummarizedMessage[];
  readonly since?: Date;
  /** Whether a limit has excluded earlier messages of the thread. */
  readonly partial: boolean;
}

const isRecording = ({ content }: Message): boolean => content?.call?.kind === 'recording';

async function fetchThread(space: Space, thread: number): Promise<Message[]> {
  const messages: Message[] = [];
  for (let pages = 0; pages < maxMessages / maxPageSize; pages++) {
    const page = await space.history({ thread, before: messages[0]?.sequence, limit: maxPageSize });
    messages.unshift(...page.messages);
    if (!page.more) return [await space.fetchMessage(thread), ...messages];
  }
  return messages;
}

/** Keeps the latest messages that fit. */
async function describeMessages(client: MessagingClient, all: readonly Message[]): Promise<Omit<Selection, 'kind' | 'thread'>> {
  const senders = new Set(all.filter(({ content, sender }) => content && !isSource(sender)).map(({ sender }) => sender));
  await client.directory.lookUp(...senders).catch(() => undefined); // an unreachable organization costs only its names
  const messages: SummarizedMessage[] = [];
  let since: Date | undefined;
  let bytes = 0;
  for (const message of all.toReversed()) {
    const text = message.content && !isRecording(message) && toTypedText(client, message.content);
    if (!text || parseSummary(text)) continue;
    // The copy of a transcript or of a call's chat names its speakers itself.
    const described = { author: message.content?.call?.kind ?? nameOf(client, message.sender), text };
    bytes += new TextEncoder().encode(JSON.stringify(described)).length;
    if (bytes > maxBytes || messages.length === maxMessages) return { messages, since, partial: true };
    messages.unshift(described);
    since = message.created;
  }
  return { messages, since, partial: Boolean(all[0]?.thread) };
}

/** Selects a thread. Without one, it selects the latest transcript, which is a recording's thread, or the latest messages. */
export async function selectMessages(client: MessagingClient, space: Space, thread: number, wantsTranscript: boolean): Promise<Selection> {
  if (thread) return { kind: 'thread', thread, ...await describeMessages(client, await fetchThread(space, thread)) };
  const { messages } = await space.history({ limit: wantsTranscript ? maxPageSize : maxRecentMessages });
  if (!wantsTranscript) return { kind: 'recent', thread, ...await describeMessages(client, messages), partial: false };
  for (const { sequence } of messages.filter((message) => isRecording(message) && message.replies > 0).toReversed()) {
    const replies = await fetchThread(space, sequence);
    if (replies.some(({ content }) => content?.call?.kind === 'transcript')) return { kind: 'transcript', thread: sequence, ...await describeMessages(client, replies) };
  }
  return { kind: 'transcript', thread, messages: [], partial: false };
}
