// Posts the transcripts of the recorded calls that the user has attended. They wait in the vault, so a
// tab that is closed during the call posts at its next start. Every member in the call does the same,
// and the appliance stores each part once.

import type { CallChatStore } from '../../../lib/account/callchatstore';
import type { PendingChat } from '../../../lib/account/vaultrecords';
import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import { shouldResend } from '../../../lib/messaging/outbox';
import type { Space } from '../../../lib/messaging/space';
import { maxPageSize } from '../../../lib/messaging/wire';
import type { Call } from './call';
import type { Part } from './chatcopy';

const firstDelayMs = 2000;
const maxDelayMs = 3600_000;
/** How long after the start of a recording its card may appear. */
const cardDelayMs = 120_000;
const lifetimeMs = 14 * 24 * 3600_000;

type SubmitPart = (space: Space, thread: number, part: Part) => Promise<Message>;

/** Returns the cards of recordings after a sequence number and up to a time. */
async function listCards(space: Space, after: number, until: number): Promise<Message[]> {
  const page = await space.history({ after, limit: maxPageSize });
  const messages = page.messages.filter(({ created }) => created.getTime() <= until);
  const cards = messages.filter(({ content }) => content?.call?.kind === 'recording');
  const last = messages.at(-1);
  return page.more && last ? [...cards, ...await listCards(space, last.sequence, until)] : cards;
}

export class TranscriptQueue {
  private readonly client: Pick<MessagingClient, 'getSpace'>;
  private readonly store: CallChatStore;
  private readonly submitPart: SubmitPart;
  private readonly signedOut: AbortSignal;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(client: Pick<MessagingClient, 'getSpace'>, store: CallChatStore, submitPart: SubmitPart, signedOut: AbortSignal) {
    this.client = client;
    this.store = store;
    this.submitPart = submitPart;
    this.signedOut = signedOut;
    this.scheduleFlush();
  }

  addRecording({ spaceId, sequence }: Pick<Call, 'spaceId' | 'sequence'>, recordedAt: number): void {
    this.store.add({ id: `${spaceId} ${recordedAt}`, space: spaceId, card: sequence, lines: [], recordedAt })
      .catch(() => undefined); // another member, or the recording's card, posts it
  }

  /** Call when a recording may have ended. The jitter spares most members the download. */
  scheduleFlush(delayMs = firstDelayMs): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.flush(delayMs), delayMs * (0.5 + Math.random()));
  }

  async postCopy(space: Space, card: Message): Promise<void> {
    const { postTranscriptCopy } = await import('./transcriptcopy');
    await postTranscriptCopy(space, card, (part) => this.submitPart(space, card.sequence, part));
  }

  private async flush(delayMs: number): Promise<void> {
    if (this.signedOut.aborted) return;
    const { timer } = this;
    const isEmpty = await this.postStored().catch(() => false);
    if (!isEmpty && timer === this.timer) this.scheduleFlush(Math.min(delayMs * 1.5, maxDelayMs));
  }

  /** Reports whether nothing remains. */
  private async postStored(): Promise<boolean> {
    let isEmpty = true;
    for (const entry of await this.store.list()) {
      const { id, recordedAt } = entry;
      if (!recordedAt) continue;
      if (Date.now() - recordedAt > lifetimeMs || await this.postEntry(entry, recordedAt).catch(() => false)) await this.store.remove(id);
      else isEmpty = false;
    }
    return isEmpty;
  }

  /** Reports whether the entry is finished. The recording's card tells its owner of a refusal. */
  private async postEntry(entry: PendingChat, recordedAt: number): Promise<boolean> {
    const space = this.client.getSpace(entry.space);
    if (!space) return false; // it may not be listed yet
    if (space.info.host) return true; // another installation has the recording
    const cards = (await listCards(space, entry.card, recordedAt + cardDelayMs)).filter(({ created }) => created.getTime() >= recordedAt - cardDelayMs);
    const finished = await Promise.all(cards.map((card) => this.postCopy(space, card).then(() => true, (e: unknown) => e instanceof Failure && !shouldResend(e))));
    const hasOwnCard = cards.some(({ created }) => created.getTime() >= recordedAt);
    return finished.every(Boolean) && (hasOwnCard || Date.now() > recordedAt + cardDelayMs);
  }
}
