// Opening meetings, at once, for later or in a room of one's own, and inviting
// others to them. Knows what is needed for that of the server and of this browser;
// the App goes there.

import { failureOf, findRoom, openMeeting, roomCode, watchToken } from './api';
import type { App } from './app';
import { period, t, zone } from './i18n';
import { calendarOf, codeOf, fingerprintOfLink, hostLinkOf, linkOf, pinOfLink, roomOf, watchLinkOf, withFingerprint } from './route';
import { hostToken, rememberHost, rememberPlan, rememberedPin } from './settings';
import type { Plan } from './state';
import { trace } from './trace';
import type { Meeting, MeetingRequest } from './wire';

export class Meetings {
  private readonly app: App;

  constructor(app: App) {
    this.app = app;
  }

  /** Opens a meeting, or the room that belongs to the account, and goes there. */
  async start(ownerToken = '', personal = false): Promise<void> {
    const meeting = await this.open({ personal }, ownerToken);
    if (!meeting) return;
    this.free();
    await this.app.go(meeting.room);
  }

  /** Opens a meeting for later, whose guests will knock. Null if the server refuses, which the state says. */
  async schedule(title: string, at: number, minutes: number, ownerToken = ''): Promise<Plan | null> {
    const until = at + minutes * 60_000;
    const meeting = await this.open({ lobby: true, until }, ownerToken);
    if (!meeting) return null;
    const code = await roomCode(meeting.room, until).catch((e: unknown) => {
      trace('no code', failureOf(e).code); // the link does without
      return '';
    });
    const plan = { room: meeting.room, title, at, minutes, code };
    rememberPlan(plan);
    this.free();
    this.app.store.dispatch({ type: 'planned', plan });
    return plan;
  }

  /** Goes to the meeting that a link or code names; false if it names none. */
  goTo(input: string): boolean {
    const code = codeOf(input);
    if (code) {
      findRoom(code).then((room) => this.app.go(room), (e: unknown) => this.app.store.dispatch({ type: 'problem', code: failureOf(e).problem }));
      return true;
    }
    const room = roomOf(input);
    if (room) void this.app.go(room, pinOfLink(input), fingerprintOfLink(input));
    return room !== '';
  }

  async copyLink(): Promise<void> {
    const { room, when, encryption } = this.app.state;
    await this.app.copy(this.addFingerprint(linkOf(room, when, encryption.pin)), t('notice.copied'));
  }

  /** All that others need to come to a scheduled meeting, in words. */
  async copyInvitation({ room, title, code, ...when }: Plan): Promise<void> {
    const text = t('plan.invitation', { title, when: period(when), zone: zone(when.at), link: this.addFingerprint(linkOf(room, when, rememberedPin(room))) });
    await this.app.copy(code ? `${text}\n${t('plan.invitation.code', { code, host: location.host })}` : text, t('plan.copied'));
  }

  /** A link that makes others hosts. */
  async copyHostLink(room = this.app.state.room): Promise<void> {
    await this.app.copy(this.addFingerprint(hostLinkOf(room, hostToken(room) ?? '', rememberedPin(room))), t('notice.copied.host'));
  }

  /** The link to the broadcast, for viewers without a seat. */
  async copyWatchLink(): Promise<void> {
    const { room } = this.app.state;
    try {
      const { token } = await watchToken(room, hostToken(room) ?? '');
      await this.app.copy(watchLinkOf(room, token), t('notice.copied.watch'));
    } catch (e) {
      this.app.problem(failureOf(e).code);
    }
  }

  /** Where the file is that puts a scheduled meeting into a calendar. */
  calendar({ room, title, code, ...when }: Plan): string {
    return calendarOf(room, when, title, code);
  }

  private async open(request: MeetingRequest, ownerToken: string): Promise<Meeting | null> {
    const { app } = this;
    if (app.state.busy) return null;
    app.store.dispatch({ type: 'busy', busy: 'creating' });
    try {
      const meeting = await openMeeting(ownerToken || undefined, request);
      rememberHost(meeting.room, meeting.hostToken);
      return meeting;
    } catch (e) {
      const { code, problem } = failureOf(e);
      const { service, user } = app.account.state;
      const refused = code === 'unauthorized' || code === 'forbidden';
      if (refused && !user) app.store.dispatch({ type: 'needsOwner' });
      const said = refused && user ? 'moderators_only' : refused && !ownerToken ? (service === 'there' ? 'members_open' : '') : problem;
      app.store.dispatch({ type: 'problem', code: said });
      return null;
    }
  }

  private free(): void {
    this.app.store.dispatch({ type: 'busy', busy: '' });
  }

  private addFingerprint(link: string): string {
    return withFingerprint(link, this.app.identity.fingerprint);
  }
}
