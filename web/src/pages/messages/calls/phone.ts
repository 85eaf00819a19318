// Starts, answers and declines the calls of the signed-in account.

import { random } from '../../../lib/account/device';
import { Failure, failureOf } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { hasCode, retry } from '../../../lib/messaging/transport';
import { readTab, writeTab } from '../../../lib/settings';
import { refreshShareOrigin } from '../../../lib/sharing';
import { c } from '../../../ui/text/calls';
import { describeError, findErrorCode } from '../../../ui/text/messaging';
import { confirmLeaving } from '../../meeting/leave/confirmleaving';
import { ownRecording } from '../../meeting/recordings/recorder';
import { directCallTitle } from '../../meeting/screen/call';
import type { Shell } from '../shell';
import { describeCause } from '../refusals';
import { Attendance } from './attendance';
import type { Call, CallState } from './call';
import { ChatQueue } from './chatqueue';
import { addMember, parseLink } from './link';
import { CallLog } from './log';

/** Names the tab's call in sessionStorage, so that the user is in it again after a reload. */
const storageKey = 'call';

const phones = new WeakMap<MessagingClient, Phone>();

export function getPhone(client: MessagingClient): Phone {
  const phone = phones.get(client);
  if (!phone) throw new Error('calls: the service has not been started');
  return phone;
}

/** Its actions report their failures as notices. */
export class Phone {
  readonly log: CallLog;
  attendance: Attendance | null = null;
  private readonly app: Shell;
  private readonly client: MessagingClient;
  private readonly signal: AbortSignal;
  readonly chats: ChatQueue;
  /** The start times of the dismissed calls. */
  private readonly dismissed = new WeakMap<Call, string>();
  /** The space in which a call is being started or joined. */
  private dialing = '';

  constructor(app: Shell, client: MessagingClient, signal: AbortSignal) {
    this.app = app;
    this.client = client;
    this.signal = signal;
    this.log = new CallLog(client, signal);
    this.chats = new ChatQueue(app, client, signal);
    phones.set(client, this);
    void refreshShareOrigin().then(client.services.changed);
    const [space, sequence, room] = readTab(storageKey).split(' ');
    if (space && room) this.attend(this.log.getCall(space, Number(sequence)), room);
    const update = (): void => this.updateAttendance();
    const cleanups = [app.store.subscribe(update), ownRecording.subscribe(update), client.on('change', update), update];
    for (const cleanup of cleanups) signal.addEventListener('abort', cleanup);
  }

  /** The call that rings in this tab. Further ones follow it. */
  get incoming(): Call | undefined {
    return this.log.selectCalls((call) => call.ownState === 'ringing' && this.shouldRing(call))[0];
  }

  /** Calls a space, or joins its active call. */
  start(space: Space, camera?: boolean): Promise<void> {
    if (this.attendance?.isInMeeting && this.attendance.call.spaceId === space.id) return this.join(this.attendance.call);
    return this.dial(space.id, false, async () => {
      const [{ room, link }] = await Promise.all([this.app.meetings.createShared(space.id), retry(() => space.writer.fetchSendingKey())]);
      const state = await this.postCard(space, link);
      const call = this.log.getCall(space.id, Number(state.sequence));
      call.offerState(state);
      await this.enter(call, parseLink(await call.loadCard())?.room === room, camera);
    });
  }

  join(call: Call): Promise<void> {
    if (this.attendance?.isInMeeting && this.attendance.call === call) return Promise.resolve(this.app.navigation.returnToMeeting());
    return this.dial(call.spaceId, false, () => this.enter(call, false));
  }

  /** The prompt has said that answering leaves the current meeting. */
  answer(call: Call, camera: boolean): Promise<void> {
    return this.dial(call.spaceId, true, () => this.enter(call, false, camera));
  }

  decline(call: Call): void {
    this.dismiss(call);
    call.change('decline').catch((e: unknown) => this.reportFailure(e));
  }

  /** Stops the ringing in this tab, and does not tell the caller. */
  dismiss(call: Call): void {
    this.dismissed.set(call, call.started);
    this.client.services.changed();
  }

  private shouldRing(call: Call): boolean {
    const [link, { screen, linkedRoom }] = [parseLink(call.card), this.app.state];
    if (this.dismissed.get(call) === call.started) return false;
    if (!link || call.failed || call.spaceId === this.dialing || (screen === 'meeting' && linkedRoom === link.room)) return false;
    return call.space?.info.notify !== 'none' && !this.client.statuses.isSilenced();
  }

  private async dial(space: string, mayLeave: boolean, connect: () => Promise<void>): Promise<void> {
    if (!mayLeave && this.app.state.screen === 'meeting' && !await confirmLeaving('switch')) return;
    if (this.dialing) return;
    this.dialing = space;
    this.client.services.changed();
    await connect().catch((e: unknown) => this.reportFailure(e));
    this.dialing = '';
    this.client.services.changed();
  }

  private postCard(space: Space, meeting: string): Promise<CallState> {
    const id = random();
    return retry(space.writer.prepare({ purpose: 'message', message: id }, { text: '', meeting, call: { kind: 'card' } }, (content, epoch) =>
      this.client.services.transport.attempt<CallState>('POST', `/spaces/${space.id}/calls`, { id, epoch, content }).catch((e: unknown) => {
        throw hasCode(e, 'rate_limited') ? new Failure('too_many_calls') : e;
      })));
  }

  private async enter(call: Call, isCaller: boolean, camera?: boolean): Promise<void> {
    const link = parseLink(call.card ?? await call.loadCard());
    if (!link) throw new Failure('conflict');
    if (link.foreignHost) open(addMember(link, this.client.account), '_blank', 'noopener,noreferrer'); // while the click still allows it
    if (!isCaller) await call.change('join');
    this.log.acknowledgeMissed(call.spaceId);
    if (this.app.state.screen === 'meeting' && this.app.state.linkedRoom !== link.room) {
      this.app.leave();
      await new Promise((resolve) => setTimeout(resolve)); // the page handles the end of that meeting first
    }
    if (!link.foreignHost) this.attend(call, link.room).join(link.href, camera).catch((e: unknown) => this.reportFailure(e));
  }

  private attend(call: Call, room: string): Attendance {
    const previous = this.attendance;
    if (previous?.call === call && previous.room === room) return previous;
    queueMicrotask(() => previous?.update());
    writeTab(storageKey, `${call.spaceId} ${call.sequence} ${room}`);
    return this.attendance = new Attendance(this.app, this.client, call, room, this.chats, this.signal);
  }

  private updateAttendance(): void {
    this.attendance?.update();
    const title = this.attendance?.isInMeeting && this.attendance.call.space?.info.peer ? c('call') : '';
    if (title !== directCallTitle.get()) directCallTitle.set(title);
    if (!this.attendance?.isOver) return;
    this.attendance = null;
    writeTab(storageKey, '');
    this.client.services.changed();
  }

  private reportFailure(error: unknown): void {
    const code = findErrorCode(error, (cause) => c.has(`error_${cause}`));
    const key = `error_${code}`;
    const { cause, subject } = failureOf(error);
    this.app.notice(describeCause(this.client, cause?.replaceAll('-', '_'), subject) ?? (c.has(key) ? c(key) : describeError(code)), 'warn');
  }
}
