// Saves a call's chat and recordings to its space, while the meeting shows that to everyone.

import { base64url } from '../../../lib/account/bytes';
import { Failure, post } from '../../../lib/api';
import { chatKept } from '../../../lib/meeting/reducer';
import type { ChatLine, State } from '../../../lib/meeting/state';
import type { MessagingClient } from '../../../lib/messaging/client';
import { hasCode, retry } from '../../../lib/messaging/transport';
import { random } from '../../../lib/account/device';
import { addFinalWork, confirmUnload } from '../../../lib/unload';
import { c } from '../../../ui/text/calls';
import { libraryPath, listRecordings } from '../../meeting/recordings/api';
import { ownRecording } from '../../meeting/recordings/recorder';
import type { Shell } from '../shell';
import type { Call } from './call';
import { identifyLine } from './chatcopy';
import type { ChatQueue } from './chatqueue';

const announceRetryMs = 5000;
const lookupRetryMs = 1000;
const maxLookups = 30;

/** Returns the ID of the user's recording that started at a time. The server takes some seconds to learn its owner. */
async function findKeylessRecording(room: string, since: number): Promise<string> {
  for (let lookups = 0; lookups < maxLookups; lookups++) {
    const { recordings } = await retry(() => listRecordings(room, true));
    const found = recordings.find(({ owned, started }) => owned && Math.abs(Date.parse(started) - since) <= 1);
    if (found) return found.id;
    await new Promise((resolve) => setTimeout(resolve, lookupRetryMs));
  }
  throw new Failure('not_found');
}

export class Archiver {
  private readonly app: Shell;
  private readonly client: MessagingClient;
  private readonly call: Call;
  private readonly chats: ChatQueue;
  private readonly signedOut: AbortSignal;
  private readonly unposted = new Map<string, ChatLine>();
  private readonly posted = new Set<string>();
  private shown: readonly ChatLine[] = [];
  private room = '';
  private since = Infinity;
  private announcing = false;
  private wasInBreakout = false;
  /** Whether another member in the meeting would post the chat if this page were closed. */
  private hasStandIn = false;
  /** The latest posted recording: the ID of its entry, or its start time if it has none. */
  private recording: string | number = '';
  /** The start time of the running recording, or 0. */
  private recordedAt = 0;

  constructor(app: Shell, client: MessagingClient, call: Call, chats: ChatQueue, signedOut: AbortSignal) {
    this.app = app;
    this.client = client;
    this.call = call;
    this.chats = chats;
    this.signedOut = signedOut;
  }

  /** Takes each state of the meeting. */
  update(state: State): void {
    this.room = state.linkedRoom;
    if (state.encryption.pin === 'zero-trust' || this.call.card?.deleted) {
      this.unposted.clear();
    } else if (state.breakout) {
      this.wasInBreakout = true;
      this.shown = [];
    } else {
      const archivers = state.people.filter((p) => p.archivesSince);
      const isAnnounced = !this.wasInBreakout && archivers.some((p) => p.id === state.me);
      if (!isAnnounced) void this.announce();
      this.collectLines(state.chat, isAnnounced ? Math.min(...archivers.map((p) => p.archivesSince ?? Infinity)) : Infinity);
      if (isAnnounced && state.recording.active) this.postRecording(state).catch(() => this.app.notice(c('recordingNotPosted'), 'warn'));
      if (isAnnounced) this.followRecording(state.recording.active ? state.recording.since : 0);
      const hadStandIn = this.hasStandIn;
      this.hasStandIn = archivers.some((p) => p.id !== state.me);
      if (hadStandIn && !this.hasStandIn) void this.postChat();
    }
    this.guardUnload();
  }

  /** Posts the chat after the user has left the meeting. */
  finish(): void {
    this.shown = [];
    this.hasStandIn = false;
    addFinalWork(this.postChat());
    this.followRecording(0);
  }

  private followRecording(since: number): void {
    if (since === this.recordedAt) return;
    if (this.recordedAt) this.chats.transcripts.scheduleFlush();
    if (since) this.chats.transcripts.addRecording(this.call, since);
    this.recordedAt = since;
  }

  private async announce(): Promise<void> {
    if (this.announcing) return;
    this.announcing = true;
    try {
      await this.app.room.ask('archive', {});
      this.announcing = this.wasInBreakout = false;
    } catch {
      setTimeout(() => { this.announcing = false; }, announceRetryMs);
    }
  }

  private collectLines(chat: readonly ChatLine[], since: number): void {
    if (chat === this.shown && since === this.since) return;
    const present = new Set(chat.map(identifyLine));
    const trimmedUntil = chat.length < chatKept ? 0 : chat[0]!.at;
    for (const line of this.shown) if (line.at > trimmedUntil && !present.has(identifyLine(line))) this.unposted.delete(identifyLine(line));
    for (const line of chat) {
      const key = identifyLine(line);
      if (this.unposted.has(key) || (line.archivable && line.at >= since && !this.posted.has(key))) this.unposted.set(key, line);
    }
    this.shown = chat;
    this.since = since;
  }

  private async postChat(): Promise<void> {
    this.guardUnload();
    const lines = [...this.unposted.values()].sort((a, b) => a.at - b.at);
    if (lines.length === 0 || this.signedOut.aborted) return;
    await this.chats.add(this.call, this.room, lines);
    for (const key of lines.map(identifyLine)) {
      this.unposted.delete(key);
      this.posted.add(key);
    }
    this.guardUnload();
  }

  /** Posts when the recording starts, so that the post does not depend on how this page ends. */
  private async postRecording({ me, room, recording: { by, since }, encryption: { mode } }: State): Promise<void> {
    const [own, { space }] = [ownRecording.get(), this.call];
    const isOwnUnencrypted = by === me && (mode === 'fallback' || mode === 'unsupported');
    if (!(own || isOwnUnencrypted) || (own?.id ?? since) === this.recording || !space) return;
    this.recording = own?.id ?? since;
    if (space.info.host) throw new Failure('forbidden'); // the library cannot check the members of another installation's space
    const id = random();
    const recording = own ? { id: own.id, key: base64url(own.fileKey) } : { id: await findKeylessRecording(room, since), key: '' };
    const content = { text: c('recordingTitle'), call: { kind: 'recording', ...recording } } as const;
    await retry(() => post(`${libraryPath}/${recording.id}/post`, { space: space.id, message: id }).catch((e: unknown) => {
      throw hasCode(e, 'not_found') ? new Failure('unavailable') : e; // the entry appears shortly after the start
    }));
    await this.client.outbox.add({ id, space: space.id, thread: 0, content, error: '' });
  }

  private readonly confirmUnload = (event: Event): void => confirmUnload(event);

  private guardUnload(): void {
    if (this.unposted.size > 0 && !this.hasStandIn) addEventListener('beforeunload', this.confirmUnload, { signal: this.signedOut });
    else removeEventListener('beforeunload', this.confirmUnload);
  }
}
