// What a person can do with the page, each as one method: the screens, the
// keyboard and the test handle all call these. Holds the parts together and
// moves between the screens.

import { Account } from '../../lib/account/account';
import type { AccountState } from '../../lib/account/agent';
import { followDevicePolicy } from '../account/devicepolicy';
import { PageIdentity } from '../../lib/account/pageidentity';
import { authorizeBy, failureOf, fetchRoomEncryption, roomCode } from '../../lib/api';
import { acceptTokenLinks } from './applicationlink';
import { AudioSinks, warningHz } from '../../lib/meeting/audio';
import { breakoutAnnouncer } from './breakoutnotice';
import { encryptionAnnouncer } from './announce';
import { rememberedPin } from '../../lib/e2ee/roommemory';
import { strongest } from '../../lib/e2ee/status';
import type { Pin } from '../../lib/e2ee/status';
import { findCapability } from '../../lib/e2ee/support';
import { pageEntry } from '../../lib/meeting/entry';
import type { Entry } from '../../lib/meeting/entry';
import { errorText, switchLanguage, t } from '../../ui/i18n';
import type { Key, Language, Text } from '../../ui/i18n';
import { Effects } from './effects/effects';
import { recordInputChoices } from '../../lib/meeting/inputchoice';
import { LocalMedia, listDevices } from '../../lib/meeting/media';
import type { Devices } from '../../lib/meeting/media';
import { Meetings } from './meetings';
import { Navigation } from './navigation';
import type { JoinOptions } from './navigation';
import { isAllowed } from '../../lib/meeting/permissions';
import { Publishing } from '../../lib/meeting/publishing';
import { Recorder } from './recordings/recorder';
import { Room } from '../../lib/meeting/room';
import { fingerprintOfLink, fragmentOf, parseRoute, withFingerprint } from '../../lib/route';
import type { Options } from '../../lib/route';
import { scalabilityOf } from '../../lib/meeting/scalability';
import { followHostTokens, hostTokens, loadHostTokens, offerHost } from '../../lib/hosttokens';
import { preference, remember, rememberLook, rememberedLook, wasInputOff } from '../../lib/settings';
import { initialState, reduce } from '../../lib/meeting/state';
import type { Action, Dialog, Look, Notice, OwnSource, Panel, State } from '../../lib/meeting/state';
import { createStore } from '../../lib/store';
import type { Store } from '../../lib/store';
import { trimMessage } from '../../lib/typedtext';
import { StreamController } from './streaming/controller';
import { trace } from '../../lib/trace';
import { warnOfEndedLink, warnOfRemovedMember, watchViewerLinkEnd } from './viewerlink';
import { keepAwake } from '../../lib/meeting/wake';
import type { Action as HostAction, BreakoutPlan, Door, Role, Source } from '../../lib/wire';
import { keyHolderAnnouncer } from './encryption/announcer';

// How long a notice stays for people to read it; those that want something done, longer.
const noticeMs = { plain: 5000, chat: 5000, member: 5000, warn: 8000 };
const nameChars = 64;

export class App {
  readonly store: Store<State, Action>;
  readonly media: LocalMedia;
  readonly effects: Effects = new Effects(this, () => this.publishing);
  readonly room: Room;
  readonly identity: PageIdentity;
  readonly account = new Account();
  readonly meetings: Meetings;
  readonly navigation: Navigation;
  readonly streaming: StreamController;
  private readonly recorder: Recorder;
  readonly publishing: Publishing;
  private readonly entry: Entry;
  private readonly sinks: AudioSinks;
  private readonly options: Options;
  /** What was on before one went to an account page, where nothing is. */
  private before: Pick<Options, 'microphone' | 'camera'>;
  private notices = 0;
  private accountName = '';

  constructor(options: Options, language: Language, soundHolder: HTMLElement, entry: Entry = acceptTokenLinks(pageEntry())) {
    this.entry = entry;
    this.options = this.before = options;
    this.store = createStore<State, Action>(initialState(options.name || preference('name'), language, rememberedLook()), reduce);
    this.meetings = new Meetings(this);
    this.navigation = new Navigation(this);
    this.media = new LocalMedia((source) => void this.deviceEnded(source), this.effects);
    const capabilities = navigator.mediaCapabilities as MediaCapabilities | undefined;
    const ask = capabilities?.encodingInfo.bind(capabilities);
    this.publishing = new Publishing(this.store, this.media, {
      codec: options.codec,
      scalability: scalabilityOf(options.codec, ask),
      failed: (source, problem) => {
        if (this.state.screen !== 'meeting') return; // the preview shows it in place
        if (source === 'screen' && problem === 'denied') return; // a change of mind
        this.notice(problem === 'insecure' ? t('error.insecure') : t(`device.${problem}.${source}` as Key), 'warn');
      },
      fellBack: (source, _problem, kept) => this.notice(t(kept ? `device.kept.${source}` : `device.fallback.${source}`), 'warn'),
      refused: (failure) => this.problem(failure.code),
    });
    this.sinks = new AudioSinks(soundHolder, (blocked) => this.store.dispatch({ type: 'sound', blocked }));
    this.identity = new PageIdentity(this.account, () => !entry.foreignToken?.());
    this.room = new Room(this.store, this.publishing, this.sinks, { ...entry, identity: this.identity, asksConsent: true }, {
      came: (name) => this.notice(t('notice.joined', { name })),
      went: (name, removed) => {
        this.notice(t(removed ? 'notice.removed' : 'notice.left', { name }));
        if (removed) warnOfRemovedMember(this, name);
      },
      wrote: (name, text) => this.notice(t('notice.chat', { name, text: text.length > 120 ? `${text.slice(0, 119)}…` : text }), 'chat'),
      back: () => this.notice(t('notice.back')),
      raised: (name) => this.notice(t('notice.hand', { name })),
      role: (role) => this.notice(t(roleNotice[role])),
      accessEnded: () => void this.account.do.devices().catch(() => undefined), // a refused request carries out a sign-out or a wipe
      isRevoked: () => this.account.state.ended === 'revoked',
      linksReset: () => this.meetings.noteLinksReset(),
      recordingOver: (ended, starterRemoved) => this.recorder.noteEnded(ended, starterRemoved),
      mutedByHost: (source) => this.notice(t(mutedNotice[source]), 'warn'),
    });
    this.recorder = new Recorder(this);
    this.streaming = new StreamController(this);
    this.store.subscribe((s) => this.settled(s));
    this.store.subscribe(recordInputChoices(options));
    this.store.subscribe(keyHolderAnnouncer((text) => this.notice(text, 'member')));
    this.store.subscribe(watchViewerLinkEnd((link) => warnOfEndedLink(this, link)));
    this.store.subscribe(breakoutAnnouncer((text) => this.notice(text)));
    this.store.subscribe(encryptionAnnouncer({
      notice: (text) => this.notice(text),
      dismissNotice: (text) => this.dismissNotice(text),
      playWarning: () => void this.sinks.chime(warningHz),
    }));
    authorizeBy((method, path, refused) => this.account.do.authorization(method, path, refused).catch(() => null));
    this.account.store.subscribe((s) => this.known(s));
    followDevicePolicy(this);
    followHostTokens(() => this.store.dispatch({ type: 'hostTokens' }));
  }

  get state(): State {
    return this.store.get();
  }

  /** Shows the page that the URL names. */
  open(): Promise<void> {
    return this.navigation.open();
  }

  /** Notes what is on, to be so again after a page on which nothing is. */
  note(): void {
    const { own, screen } = this.state;
    const on = (source: 'microphone' | 'camera'): boolean => own[source].on || own[source].problem !== '';
    if (screen === 'start') this.before = this.options;
    else if (screen !== 'account' && screen !== 'messages') this.before = { microphone: on('microphone'), camera: on('camera') };
  }

  goHome(): void {
    this.visit('/');
  }

  /** Goes to another page of this server. */
  visit(path: string): void {
    void this.navigation.visit(path);
  }

  /** Replaces the sign-in page with the page that asked for it. */
  signedIn(): void {
    history.replaceState(null, '', parseRoute(new URL(location.href)).back);
    void this.open();
  }

  /** The page before the meeting: devices on as wished. */
  async preview(room: string, options: JoinOptions = {}): Promise<void> {
    this.note();
    void findCapability(); // so that joining need not wait for the self-test
    const { host, when, pin } = parseRoute(new URL(location.href));
    if (host) {
      offerHost(room, host);
      history.replaceState(null, '', withFingerprint(location.pathname + location.search + fragmentOf(pin), fingerprintOfLink(location.hash))); // it is no link to pass on
    }
    this.store.dispatch({ type: 'preview', room, when, pin: strongest(pin, rememberedPin(room)) });
    this.meetings.refresh();
    void loadHostTokens().then(() => {
      if (hostTokens(room).length === 0) return;
      roomCode(room).then((code) => this.state.room === room && this.store.dispatch({ type: 'code', code }), (e: unknown) => trace('no code', failureOf(e).code));
    });
    const [token] = await Promise.all([this.entry.previewToken?.(room), this.account.unlocked()]); // no camera behind the lock screen
    if (this.state.linkedRoom !== room || this.state.screen === 'over') return;
    if (token) this.publishing.applyToken(token);
    else if (token === '') void this.refuseUnusableLink(room);
    void this.publishing.set('screen', false); // nothing on this page shows or ends it
    const wasOn = (source: 'microphone' | 'camera'): boolean => this.before[source] && !wasInputOff(room, source);
    await Promise.all([this.publishing.set('microphone', options.microphone ?? wasOn('microphone')), this.publishing.set('camera', options.camera ?? wasOn('camera'))]);
    await this.refreshDevices();
  }

  // Replaces the preview of a replaced link, or of a room that needs an application's token. Other rooms do not wait for the answer.
  private async refuseUnusableLink(room: string): Promise<void> {
    const code = await fetchRoomEncryption(room).then(({ applicationOnly }) => applicationOnly && 'application_only', (e: unknown) => failureOf(e).problem);
    if (code !== 'application_only' && code !== 'link_replaced') return; // the join reports other failures
    const { linkedRoom, screen, application, busy } = this.state;
    if (linkedRoom !== room || screen !== 'preview' || application || busy) return;
    this.store.dispatch({ type: 'over', over: 'failed', code });
  }

  /** Opens again what could not be opened. */
  async retryDevices(): Promise<void> {
    const { own } = this.state;
    await Promise.all((['microphone', 'camera'] as const).filter((source) => own[source].problem).map((source) => this.set(source, true)));
  }

  /** `seenUnencrypted`: the user has seen that the room is not end-to-end encrypted, which is consent. */
  async join(seenUnencrypted = false): Promise<void> {
    const { busy, name, screen } = this.state;
    if (busy || screen === 'meeting') return;
    if (!name.trim()) {
      this.store.dispatch({ type: 'problem', code: 'name' });
      return;
    }
    this.setName(name.trim());
    remember('name', name.trim());
    this.store.dispatch({ type: 'busy', busy: 'joining' });
    this.room.sendConsent.setAgreedAtJoin(seenUnencrypted);
    try {
      await this.room.enter(true);
      if (!isAllowed(this.state, 'subscribe')) this.notice(t('application.sendOnly'));
    } catch (e) {
      trace('join failed', failureOf(e).code);
      const { code, problem } = failureOf(e);
      if (code === 'interrupted') return; // one has gone elsewhere, and may be joining there
      const stranger = problem === 'unauthorized' && this.account.state.service === 'there' && !this.account.state.user;
      const { framed } = parseRoute(new URL(location.href));
      const why = !stranger ? problem : framed ? 'no_guests_framed' : 'no_guests'; // in a frame there is no head of the page, where one signs in
      if (this.state.screen === 'preview' && this.state.busy) this.store.dispatch({ type: 'problem', code: why });
    }
  }

  leave(): void {
    if (this.state.role !== 'host') this.room.keepPass(''); // a guest who returns is a newcomer
    this.room.leave();
    this.store.dispatch({ type: 'over', over: 'left' });
  }

  /** Stops waiting in the lobby or for an overloaded server; the preview page stays. */
  stopWaiting(): void {
    this.room.leave();
    this.store.dispatch({ type: 'problem', code: '' });
  }

  /** Host only: lets in who waits in the lobby; without a name everybody. */
  async admit(...knocks: string[]): Promise<void> {
    await this.tell(this.room.admit(knocks, false));
  }

  /** Host only: sends away who waits in the lobby. */
  async turnAway(...knocks: string[]): Promise<void> {
    await this.tell(this.room.admit(knocks, true));
  }

  /** Host only: whether others have to knock, and whether anybody else may come. */
  async setDoor(change: Partial<Door>): Promise<void> {
    await this.tell(this.room.setDoor({ ...this.state.door, ...change }));
  }

  setName(name: string): void {
    this.store.dispatch({ type: 'name', name: [...name.replace(/\p{Cc}/gu, '')].slice(0, nameChars).join('') });
  }

  toggle(source: OwnSource): void {
    void this.set(source, !this.state.own[source].on);
  }

  /** Resolves when device and meeting are as wished. */
  set(source: OwnSource, on: boolean): Promise<void> {
    if (on && !isAllowed(this.state, source)) this.problem('not_permitted');
    const done = this.publishing.set(source, on);
    return on ? done.then(() => this.refreshDevices()) : done;
  }

  async chooseDevice(kind: 'microphone' | 'camera' | 'speaker', id: string): Promise<void> {
    if (kind === 'speaker') {
      await this.sinks.selectSpeaker(id).catch(() => this.notice(t('device.kept.speaker'), 'warn'));
    } else {
      await this.publishing.selectDevice(kind, id);
    }
    await this.refreshDevices();
  }

  /** Switches between the front and the rear camera, or else to the next camera. */
  async switchCamera(): Promise<void> {
    const id = await this.media.findOtherCamera();
    if (id) await this.chooseDevice('camera', id);
  }

  /** The device of a kind that is open, else the one that was wished, else the first. */
  deviceInUse(kind: keyof Devices): string {
    const wish = (kind === 'speaker' ? '' : this.media.device(kind)) || preference(kind);
    const list = this.state.devices[kind];
    return (list.find((d) => d.id === wish) ?? list[0])?.id ?? '';
  }

  /** Keeps a tile large; again, or with another one: no more. */
  pin(key: string): void {
    this.store.dispatch({ type: 'pin', key });
  }

  /** Changes how the stage is laid out, for this and later meetings. */
  look(set: Partial<Look>): void {
    this.store.dispatch({ type: 'look', set });
    rememberLook(this.state.look);
  }

  panel(panel: Panel): void {
    if (panel) this.navigation.returnToMeeting(); // a floating meeting has no panels
    this.store.dispatch({ type: 'panel', panel: this.state.panel === panel ? '' : panel });
  }

  dialog(dialog: Dialog): void {
    this.store.dispatch({ type: 'dialog', dialog });
    if (dialog === 'settings') void this.refreshDevices();
  }

  /** Plays a chime through the chosen speaker; resolves when it is over. */
  testSpeaker(): Promise<void> {
    return this.sinks.chime();
  }

  /** Sends a line, or puts it in place of the one that is being edited. */
  async sendChat(text: string): Promise<void> {
    const line = trimMessage(text);
    const { editing } = this.state;
    if (!line) return;
    const isDraft = (): boolean => trimMessage(this.state.draft) === line;
    if (isDraft()) this.store.dispatch({ type: 'draft', text: this.state.draft, status: 'sending' });
    try {
      await (editing ? this.room.editLine(editing, line) : this.room.chat(line));
      if (isDraft()) this.store.dispatch({ type: 'draft', text: '' });
      if (editing) this.editLine('');
    } catch (e) {
      if (isDraft()) this.store.dispatch({ type: 'draft', text: this.state.draft, status: 'failed' });
      else if (this.state.screen === 'meeting' && failureOf(e).code === 'session_gone') this.notice(t('chat.unsent'), 'warn');
      this.problem(failureOf(e).code);
    }
  }

  /** Takes an own line of chat into the draft; '' gives that up. */
  editLine(line: string): void {
    this.store.dispatch({ type: 'edit', line });
  }

  /** Own lines; hosts may take any away. */
  deleteLine(line: string): Promise<void> {
    return this.tell(this.room.deleteLine(line));
  }

  toggleHand(): void {
    const { people, me } = this.state;
    void this.raiseHand(!people.some((p) => p.id === me && p.hand));
  }

  raiseHand(raised: boolean): Promise<void> {
    return this.tell(this.room.raiseHand(raised));
  }

  react(emoji: string): Promise<void> {
    return this.tell(this.room.react(emoji));
  }

  /** Another name, in the meeting and for the next ones. */
  async rename(name: string): Promise<void> {
    this.setName(name.trim());
    remember('name', this.state.name);
    await this.tell(this.room.rename(this.state.name));
  }

  /** Shows captions in a language, or with '*' in all; '' hides them. */
  async captions(language: string): Promise<void> {
    remember('captions', language && '*');
    this.store.dispatch({ type: 'captionsIn', language });
    await this.tell(this.room.captions(language));
  }

  /** Host only: opens breakout rooms. With 0 minutes they stay open until a host closes them. */
  openBreakouts(rooms: BreakoutPlan[], minutes: number): Promise<void> {
    return this.tell(this.room.openBreakouts(rooms, Math.round(minutes * 60)));
  }

  /** Host only: calls everybody back, after some seconds or at once. */
  closeBreakouts(seconds = 0): Promise<void> {
    return this.tell(this.room.closeBreakouts(seconds));
  }

  /** Goes to a breakout room, or with '' to the main one; a host may send somebody else. */
  move(room: string, participant = ''): Promise<void> {
    return this.tell(this.room.move(room, participant));
  }

  /** Host only: a line of chat for all breakout rooms. */
  announce(text: string): Promise<void> {
    return this.tell(this.room.chat(text.trim(), true));
  }

  /** Host only: does something about somebody, or, where the action allows that, about everybody else. */
  moderate(action: HostAction, participant = ''): Promise<void> {
    return this.tell(this.room.moderate(action, participant));
  }

  /** Host only: mutes everything that somebody says. */
  async muteOther(participant: string, track?: string): Promise<void> {
    await this.tell(this.room.moderate('mute', participant, track));
  }

  /** Host only. The page asks first, by `confirm`. */
  async remove(participant: string): Promise<void> {
    this.confirm('');
    await this.tell(this.room.moderate('remove', participant));
  }

  /** Host only: has the server record the meeting, or stop. Everybody is told. */
  record(on: boolean): Promise<void> {
    return this.recorder.record(on);
  }

  /** Asks in the roster, where the answer is. */
  askToRemove(participant: string): void {
    if (this.state.panel !== 'people') this.panel('people');
    this.confirm(participant);
  }

  /** Asks whether a participant shall be removed; '' takes the question back. */
  confirm(participant: string): void {
    this.store.dispatch({ type: 'confirm', participant });
  }

  setLanguage(language: Language): Promise<void> {
    return switchLanguage(language).then(() => this.store.dispatch({ type: 'language', language }), () => this.problem('network'));
  }

  soundOn(): void {
    this.sinks.resume();
  }

  networkChanged(): void {
    this.room.networkChanged();
  }

  async devicesChanged(): Promise<void> {
    await this.refreshDevices();
    await this.sinks.updateSpeaker();
  }

  notice(text: Text, tone: Notice['tone'] = 'plain'): void {
    // A join is announced by the roster and by the MLS tree, with one notice.
    const same = this.state.notices.find((n) => n.text === text);
    if (same && (tone === 'member') !== (same.tone === 'member')) return this.store.dispatch({ type: 'notice', notice: { ...same, tone: 'member' } });
    this.dismissNotice(text);
    const id = ++this.notices;
    this.store.dispatch({ type: 'notice', notice: { id, text, tone } });
    const leave = () => setTimeout(() => this.store.dispatch({ type: 'noticeGone', id }), noticeMs[tone]);
    // Nobody reads a page in the background: the time runs from when it is looked at.
    if (document.visibilityState === 'visible') leave();
    else document.addEventListener('visibilitychange', leave, { once: true });
  }

  async copy(link: string, done: Text, tone: Notice['tone'] = 'plain'): Promise<void> {
    try {
      await navigator.clipboard.writeText(link);
      this.notice(done, tone);
    } catch {
      this.notice(t('notice.copy.failed', { link }), 'warn');
    }
  }

  /** Goes to a meeting: first to the page before it. */
  async go(room: string, pin: Pin = '', fingerprint = ''): Promise<void> {
    await this.navigation.visit(withFingerprint(`/m/${room}${fragmentOf(pin)}`, fingerprint));
  }

  // Waits for what was asked of the meeting, and says if it was refused.
  private async tell(done: Promise<void>): Promise<void> {
    await done.catch((e: unknown) => this.problem(failureOf(e).problem));
  }

  // One goes by the name of the account, and hears it when that has ended.
  private known({ user, ended, changed }: AccountState): void {
    if (changed && user && this.state.screen !== 'account') this.problem('identity_changed');
    this.meetings.setAccount(user?.email ?? '');
    if ((user?.name ?? '') === this.accountName) return;
    this.accountName = user?.name ?? '';
    if (!user && !ended) for (const key of ['name', 'email'] as const) remember(key, ''); // he has left: so has what he typed
    if (!user && !ended) this.effects.removeCustomBackground();
    const { screen, busy, name } = this.state;
    const within = screen === 'meeting' || busy === 'joining'; // where a seat may have to be taken anew, which nobody gets without a name
    this.setName(this.accountName || (ended || within ? name : ''));
    if (ended && this.state.screen !== 'account') this.notice(t(`account.ended.${ended}`), 'warn');
  }

  /** Says that something was refused. */
  problem(code: string): void {
    if (code !== 'session_gone') this.notice(errorText(code).message, 'warn');
  }

  private dismissNotice(text: Text): void {
    for (const same of this.state.notices.filter((n) => n.text === text)) this.store.dispatch({ type: 'noticeGone', id: same.id });
  }

  private async refreshDevices(): Promise<void> {
    this.store.dispatch({ type: 'devices', devices: await listDevices() });
  }

  private async deviceEnded(source: Source): Promise<void> {
    await this.publishing.ended(source);
    if (source !== 'microphone' && source !== 'camera') return;
    const replaced = source === 'microphone' && this.state.own.microphone.on;
    this.notice(t(replaced ? 'device.replaced.microphone' : `device.ended.${source}`), 'warn');
    await this.refreshDevices();
  }

  // A stay that is over gives the devices back; the wishes stay for the next one.
  private settled(s: State): void {
    if (s.screen === 'over') this.media.closeAll();
    keepAwake(s.screen === 'meeting');
  }
}

const roleNotice: Record<Role, Key> = {
  host: 'notice.role.host',
  participant: 'notice.role.participant',
  captioner: 'notice.role.captioner',
};
const mutedNotice: Record<OwnSource, Key> = {
  microphone: 'notice.mutedByHost',
  camera: 'notice.cameraStoppedByHost',
  screen: 'notice.shareStoppedByHost',
};
