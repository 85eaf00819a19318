// Posts the chats of calls. They wait in the vault, so they outlast the application lock, a reload
// and a loss of the connection. Tabs may post the same chat, which stores each line once.

import type { CallChatStore } from '../../../lib/account/callchatstore';
import { random } from '../../../lib/account/device';
import type { PendingChat } from '../../../lib/account/vaultrecords';
import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import { shouldResend } from '../../../lib/messaging/outbox';
import type { Space } from '../../../lib/messaging/space';
import { retry, retryDelayMs } from '../../../lib/messaging/transport';
import type { ChatLine } from '../../../lib/wire';
import { c } from '../../../ui/text/calls';
import type { Shell } from '../shell';
import type { Call } from './call';
import { postChatCopy } from './chatcopy';
import type { Part } from './chatcopy';
import { parseLink } from './link';
import { TranscriptQueue } from './transcriptqueue';

export class ChatQueue {
  readonly transcripts: TranscriptQueue;
  private readonly app: Shell;
  private readonly client: MessagingClient;
  private readonly signedOut: AbortSignal;
  private readonly store: CallChatStore;
  private posting: Promise<void> = Promise.resolve();
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(app: Shell, client: MessagingClient, signedOut: AbortSignal) {
    this.app = app;
    this.client = client;
    this.signedOut = signedOut;
    this.store = app.account.remote<CallChatStore, keyof CallChatStore>('callChats');
    this.transcripts = new TranscriptQueue(client, this.store, (...part) => this.submitPart(...part), signedOut);
    this.flush();
  }

  /** Resolves once the page may be closed. */
  async add({ spaceId, sequence }: Call, room: string, lines: readonly ChatLine[]): Promise<void> {
    const chat = { id: random(), space: spaceId, card: sequence, room, lines: lines.map(({ sealed: _, ...line }) => line) };
    await this.store.add(chat).then(() => this.flush(), () => retry(() => this.postChat(chat))) // the disk may be full
      .catch(() => this.app.notice(c('chatNotPosted'), 'warn'));
  }

  private flush(failures = 0): void {
    clearTimeout(this.timer);
    if (this.signedOut.aborted) return;
    this.posting = this.posting.then(() => this.postStored()).catch(() => {
      this.timer = setTimeout(() => this.flush(failures + 1), retryDelayMs(failures));
    });
  }

  private async postStored(): Promise<void> {
    const delayedSpaces = new Set<string>();
    for (const chat of await this.store.list()) {
      if (chat.recordedAt || delayedSpaces.has(chat.space)) continue;
      await this.postChat(chat).catch((e: unknown) => {
        if (shouldResend(e)) delayedSpaces.add(chat.space);
        else this.app.notice(c('chatNotPosted'), 'warn');
      });
      if (!delayedSpaces.has(chat.space)) await this.store.remove(chat.id);
    }
    if (delayedSpaces.size > 0) throw new Failure('unavailable');
  }

  private async postChat(chat: PendingChat): Promise<void> {
    await this.client.services.transport.attempt('GET', `/spaces/${chat.space}`); // fails for good if the user has left it
    const space = this.client.getSpace(chat.space);
    if (!space) throw new Failure('unavailable'); // not listed yet
    const card = await space.fetchMessage(chat.card);
    if (card.deleted) return;
    if (chat.room && card.content && parseLink(card)?.room !== chat.room) throw new Failure('not_found'); // a restore has lost the card
    await postChatCopy({ history: (range) => space.history(range), submitPart: (part) => this.submitPart(space, chat.card, part) }, card, chat.lines);
  }

  /** Posts one message of a copy. */
  private async submitPart(space: Space, thread: number, { content, ...part }: Part): Promise<Message> {
    const { sequence } = await space.writer.prepare<{ sequence: number }>({ purpose: 'message', message: part.id, thread }, content, (sealed, epoch) =>
      this.client.services.transport.attempt('POST', `/spaces/${space.id}/calls/${thread}/chat`, { ...part, epoch, content: sealed }))();
    return space.fetchMessage(sequence);
  }
}
