// Creates instant, scheduled and personal meetings, and composes the invitations to them.

import { isForeignLink, localizeLink } from '../../lib/appliance';
import { Failure, failureOf, findRoom, openMeeting, post, roomCode } from '../../lib/api';
import type { PageIdentity } from '../../lib/account/pageidentity';
import type { ControllerContext } from './context';
import type { Pin } from '../../lib/e2ee/status';
import { rememberedPin } from '../../lib/e2ee/roommemory';
import { requestJoinToken, sendWithHostToken } from '../../lib/meeting/entry';
import { describeSeries, findProblem, period, t, zone } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { calendarOf, codeOf, fingerprintOfLink, hostLinkOf, linkOf, pinOfLink, roomOf, withFingerprint } from '../../lib/route';
import type { When } from '../../lib/route';
import { AccountSchedule, cleanTitle } from './schedule/accountschedule';
import type { Repetition, RoomSettings } from './schedule/accountschedule';
import type { InvitationList } from './schedule/invitations';
import { eraseHostTokens, hostToken, rememberHost, replaceHost } from '../../lib/hosttokens';
import { isStageGuest } from '../../lib/meeting/stageguest';
import { eraseTabRooms, forgetPlan, plans, rememberPlan } from '../../lib/settings';
import { refreshShareOrigin, shareOrigin } from '../../lib/sharing';
import type { Dialog, Notice, Plan } from '../../lib/meeting/state';
import { describeDialIn, refreshDialIn } from './telephone/dialing';
import { trace } from '../../lib/trace';
import { encryptsViewerLink, findLinkClosure, obtainViewerLink } from './viewerlink';
import type { Meeting, MeetingRequest, ResetLinksReply, ResetLinksRequest, TokenReply } from '../../lib/wire';

const dayMs = 86_400_000;
/** How long the host token of a meeting without an account outlasts it, so that the meeting can be moved. */
const postponementMs = 30 * dayMs;
const farthestMs = 398 * dayMs; // the server's limit is 400 days

interface MeetingsContext extends ControllerContext {
  readonly identity: PageIdentity;
  go(room: string, pin?: Pin, fingerprint?: string): Promise<void>;
  dialog(dialog: Dialog): void;
  copy(text: string, done: Text, tone: Notice['tone']): Promise<void>;
}

export class Meetings {
  /** Loaded for a signed-in user. */
  invitations: InvitationList | undefined;
  /** The instant meeting that this page created last. */
  newRoom = '';
  private readonly app: MeetingsContext;
  private readonly accountSchedule: AccountSchedule;
  private account = '';

  constructor(app: MeetingsContext) {
    this.app = app;
    this.accountSchedule = new AccountSchedule(app.store);
  }

  /** Opens a meeting, or the room that belongs to the account, and goes there. */
  async start(ownerToken = '', personal = false): Promise<void> {
    const meeting = await this.open({ personal }, ownerToken);
    if (!meeting) return;
    if (!personal) this.newRoom = meeting.room;
    this.free();
    await this.app.go(meeting.room);
  }

  /** Creates a meeting of a space, hosted by this browser, and returns its room and its link for others. */
  async createShared(space: string): Promise<{ room: string; link: string }> {
    const [{ room, hostToken: token }] = await Promise.all([openMeeting(undefined, { space }), refreshShareOrigin()]);
    await rememberHost(room, token);
    return { room, link: this.addFingerprint(linkOf(room)) };
  }

  /** Loads what the start page or the preview shows from the server. */
  refresh(): void {
    void this.accountSchedule.refresh();
    void this.invitations?.refresh();
    void refreshDialIn(this.app.store);
    void refreshShareOrigin().then(() => this.app.store.dispatch({ type: 'shareOrigin' }));
  }

  /** Notes the address of the signed-in user, or '' for a guest. */
  setAccount(email: string): void {
    if (email === this.account) return;
    if (email === '') {
      void eraseHostTokens();
      eraseTabRooms();
    }
    this.account = email;
    this.accountSchedule.setSignedIn(email !== '');
    this.invitations?.close();
    this.invitations = undefined;
    if (email) this.followInvitations().catch((e: unknown) => trace('invitations not loaded', String(e)));
  }

  private async followInvitations(): Promise<void> {
    const module = await import('./schedule/invitations');
    if (this.account) this.invitations ??= new module.InvitationList(this.app);
  }

  /** The upcoming meetings of the account and of this browser, the next one first. */
  listUpcoming(): Plan[] {
    return [...this.accountSchedule.upcoming, ...this.invitations?.plans ?? [], ...plans()].sort((a, b) => a.at - b.at);
  }

  /**
   * Schedules a meeting with a waiting room: on the server for a signed-in user, and otherwise in
   * this browser. Resolves to null if the server refuses; the state then says why.
   */
  async schedule(title: string, at: number, minutes: number, ownerToken = '', repetition: Repetition | null = null, { admitColleagues, rules }: RoomSettings = {}): Promise<Plan | null> {
    const name = cleanTitle(title) || t('plan.untitled');
    const plan = this.account && !ownerToken
      ? await this.create('', () => this.accountSchedule.create(name, at, minutes, repetition, { admitColleagues, rules }))
      : await this.scheduleInBrowser(name, at, minutes, ownerToken, rules);
    if (!plan) return null;
    this.free();
    return plan;
  }

  /** Cancels a meeting of the account, with all its occurrences. */
  async cancel(room: string): Promise<void> {
    try {
      await this.accountSchedule.cancel(room);
      this.app.dialog('');
      this.app.notice(t('plan.cancelled'));
    } catch (e) {
      this.app.dialog('');
      this.app.problem(failureOf(e).problem);
    }
  }

  /** Removes a meeting from this browser's list. Its link keeps working. */
  forget(room: string): void {
    forgetPlan(room);
    this.app.store.dispatch({ type: 'schedule', room: '', plan: null }); // renders the list again
  }

  /** Makes another account the organizer of a meeting. */
  async transfer(room: string, to: string): Promise<void> {
    await this.accountSchedule.transfer(room, to);
    this.app.dialog('');
    this.app.notice(t('plan.transferred'));
  }

  private async scheduleInBrowser(title: string, at: number, minutes: number, ownerToken: string, rules: RoomSettings['rules']): Promise<Plan | null> {
    const until = at + minutes * 60_000;
    const hostUntil = Math.max(until, Math.min(until + postponementMs, Date.now() + farthestMs));
    const meeting = await this.open({ lobby: true, until: hostUntil, ...(rules && { rules }) }, ownerToken);
    if (!meeting) return null;
    const code = await roomCode(meeting.room, until).catch((e: unknown) => {
      trace('no code', failureOf(e).code); // the link does without
      return '';
    });
    const plan = { room: meeting.room, title, at, minutes, code, hostUntil };
    rememberPlan(plan);
    return plan;
  }

  /** Goes to the meeting that a link or code names; false if it names none on this appliance. */
  goTo(input: string): boolean {
    const local = localizeLink(input.trim());
    if (local !== input.trim()) { // under sotto-client, this is how one opens any link to the appliance
      location.assign(local);
      return true;
    }
    if (isForeignLink(input)) return false;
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
    const { room, when, encryption, door } = this.app.state;
    if (isStageGuest(this.app.state)) return;
    await this.copyShared(() => this.addFingerprint(linkOf(room, when, encryption.pin)), t('notice.copied'));
    if (door.locked) this.app.notice(t('meeting.locked.text'), 'warn');
  }

  async copyRoomLink(room: string): Promise<void> {
    await this.copyShared(() => this.addFingerprint(linkOf(room, null, rememberedPin(room))), t('notice.copied'));
  }

  /** Copies the title, time, link and code of a scheduled meeting. */
  async copyInvitation(plan: Plan): Promise<void> {
    const { room, title, code, at, series } = plan;
    await this.copyShared(() => [
      t('plan.invitation', { title, when: period(plan), zone: zone(at) }),
      series && describeSeries(series),
      this.addFingerprint(linkOf(room, timeInLink(plan), rememberedPin(room))),
      code && t('plan.invitation.code', { code, host: new URL(shareOrigin()).host }),
      ...(rememberedPin(room) === 'zero-trust' ? [] : describeDialIn(this.app.state.dialIn, code)),
    ].filter(Boolean).join('\n'), t('plan.copied'));
  }

  /** A link that makes others hosts. */
  async copyHostLink(room = this.app.state.room): Promise<void> {
    try {
      const { hostLink } = await sendWithHostToken(room, (token) => post<TokenReply>(`/api/v1/meetings/${encodeURIComponent(room)}/token`, { hostToken: token, hostLink: true }));
      if (!hostLink) throw new Failure('unavailable');
      await this.copyShared(() => this.addFingerprint(hostLinkOf(room, hostLink, rememberedPin(room))), t('notice.copied.host'));
    } catch (e) {
      this.app.problem(findProblem(e));
    }
  }

  /** Invalidates the links of a room, and stores its new host token. Rejects with a Failure. */
  async resetLinks(room: string): Promise<void> {
    const request: ResetLinksRequest = { hostToken: hostToken(room) ?? '' };
    const reply = await post<ResetLinksReply>(`/api/v1/meetings/${encodeURIComponent(room)}/reset-links`, request);
    await replaceHost(room, reply.hostToken);
    this.refresh();
    this.app.notice(t('links.reset.done'));
  }

  /** Renews or forgets the host token after any host has reset the links of the current meeting. */
  noteLinksReset(): void {
    const { room, role } = this.app.state;
    if (role === 'host') this.app.notice(t('links.reset.done'));
    if (!hostToken(room)) return;
    void this.accountSchedule.refresh();
    requestJoinToken(room).catch((e: unknown) => trace('host token not renewed', failureOf(e).code));
  }

  /** The link to the broadcast, for viewers. */
  async copyWatchLink(): Promise<void> {
    const encrypted = encryptsViewerLink(this.app.state);
    try {
      const compose = await obtainViewerLink(this.app, encrypted);
      const closure = findLinkClosure(this.app.state);
      if (compose) await this.copyShared(compose, t(!encrypted ? 'notice.copied.watch' : closure ? `viewerLink.copied.${closure}` : 'viewerLink.copied'));
    } catch (e) {
      const { code } = failureOf(e);
      if (code === 'forbidden') this.app.notice(t('viewerLink.forbidden'), 'warn');
      else this.app.problem(findProblem(e));
    }
  }

  /** The address of a scheduled meeting's iCalendar file. */
  calendar({ room, title, code, stored, at, minutes }: Plan): string {
    return stored ? `/api/v1/meetings/${room}/invitation.ics` : calendarOf(room, { at, minutes }, title, code);
  }

  // Copies a text with a link, and warns if other devices cannot open that link.
  private async copyShared(compose: () => string, done: Text): Promise<void> {
    const problem = await refreshShareOrigin();
    this.app.store.dispatch({ type: 'shareOrigin' });
    await this.app.copy(compose(), problem ? t('share.local', { reason: t(`share.${problem}`) }) : done, problem ? 'warn' : 'plain');
  }

  private open(request: MeetingRequest, ownerToken: string): Promise<Meeting | null> {
    return this.create(ownerToken, async () => {
      const meeting = await openMeeting(ownerToken || undefined, request);
      await rememberHost(meeting.room, meeting.hostToken);
      return meeting;
    });
  }

  // Runs a request that creates a room, and puts a refusal into the state.
  private async create<T>(ownerToken: string, request: () => Promise<T>): Promise<T | null> {
    const { app } = this;
    if (app.state.busy) return null;
    app.store.dispatch({ type: 'busy', busy: 'creating' });
    try {
      return await request();
    } catch (e) {
      const { code } = failureOf(e);
      const { service, user } = app.account.state;
      const refused = code === 'unauthorized' || code === 'forbidden';
      if (refused && !user) app.store.dispatch({ type: 'needsOwner' });
      const said = refused && user ? 'moderators_only' : refused && !ownerToken ? (service === 'there' ? 'members_open' : '') : code === 'too_many' ? 'meeting_limit' : findProblem(e);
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

/** The time that a meeting's link must carry, because the server does not know it. */
export function timeInLink(plan: Plan): When | null {
  return plan.stored ? null : plan;
}
