// A stay in a meeting: takes a seat, keeps it through drops and restarts, gives
// it up. Ties signaling, the peer connection and own tracks together and turns
// what happens into actions for the store. Does not draw.

import { base64url } from '../account/bytes';
import { Failure, failureOf } from '../api';
import { findAdmissions } from './admissions';
import { isArchived } from './archive';
import type { AudioSinks } from './audio';
import type { ObjectCipher } from '../e2ee/chatkeys';
import { clientFeatures } from '../e2ee/format';
import { isSameOrigin } from '../e2ee/frames';
import { PlainSession } from '../e2ee/plainsession';
import { SendConsent } from '../e2ee/sendconsent';
import { EncryptionSession } from '../e2ee/session';
import type { Capability } from '../e2ee/session';
import { isRecorder, isWeaker, pinOfPolicy } from '../e2ee/status';
import { findCapability } from '../e2ee/support';
import { reportWithholding } from '../e2ee/withholding';
import { fileKeyPurpose } from '../filekey';
import { Lobby } from './lobby';
import { PacketWatch } from './packetwatch';
import { Peer } from './peer';
import { isAllowed } from './permissions';
import type { Publishing } from './publishing';
import { Recovery } from './recovery';
import type { RoomOptions } from './roomoptions';
import { hasPassedAV1Test } from './screencodec';
import { Signaling, backoff, reconnectDelay, slowLinkTimeoutMs } from './signaling';
import type { Fields, Lost, RequestType } from './signaling';
import { isPerson, wantedTracks } from './state';
import type { Action, OwnSource, Over, State } from './state';
import type { Tile } from './tiles';
import type { Store } from '../store';
import { trace } from '../trace';
import { Subscriptions } from './subscriptions';
import type { Selection } from './subscriptions';
import { keepRemainder, takeRemainder } from './vacancy';
import type { RecordingKey } from './vacancy';
import { Views, viewsOf } from './views';
import type { Shown } from './views';
import { limits } from '../wire';
import type { Action as HostAction, BreakoutPlan, ClientRequest, Door, JoinOK, OfferEvent, Publication, RecorderAbsence, RecordingEnd, ReplyTo, Role, ServerEvent } from '../wire';

/** What the people in front of the page should hear of. */
export interface RoomHooks {
  came(name: string): void;
  went(name: string, removed: boolean): void;
  mutedByHost(source: OwnSource): void;
  wrote(name: string, text: string): void;
  back(): void;
  /** `interrupted`: it was found stopped after a rejoin, as after a restart of the server. */
  recordingOver(ended: RecordingEnd | 'interrupted' | '', starterRemoved: boolean): void;
  raised(name: string): void;
  role(role: Role): void;
  linksReset?(): void;
  accessEnded?(): void;
  /** Reports whether the identity service has ended this browser's sign-in. */
  isRevoked?(): boolean;
}

/** For who reads the state instead. */
export const untold: RoomHooks = {
  came() {}, went() {}, mutedByHost() {}, wrote() {}, back() {}, recordingOver() {}, raised() {}, role() {},
};

const e2eeVersion = 1;
const reactionMs = 4000;
const rejoinForMs = 5 * 60_000;
const seatsInVain = 3; // without sound and picture, one after the other: another one would only be announced to everybody
// Codes that trying again does not change.
const final: ReadonlySet<string> = new Set([
  'bad_request', 'unsupported_version', 'unauthorized', 'forbidden', 'room_closed', 'not_found', 'unsupported_codec', 'room_locked', 'turned_away', 'meeting_ended', 'misdirected',
  'e2ee_unsupported', 'e2ee_downgrade', 'no_webrtc',
]);

const maxBriefRetries = 6;
const maxTimeoutRetries = 2;
const minTimeoutMs = 5000; // a network failure that comes sooner is a refusal
const resumeGraceMs = 1500; // a resume that is quicker than this is not shown
const serverMovedProbeMs = 500;
const mediaGraceMs = 600; // after a resume, for the media that a takeover has interrupted

/** Counts of a client's negotiations and recoveries. */
export interface RecoveryStats {
  /** SDP offers received, including the first of each session. */
  readonly offers: number;
  /** Times that the WebSocket was replaced within a session. */
  readonly resumes: number;
  /** Times that a lost session was replaced with a new one. */
  readonly rejoins: number;
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
// A delay below one second means that the meeting is changing nodes.
const isBrief = ({ code, retryAfterMs }: Failure) => retryAfterMs > 0 && retryAfterMs < 1000 && code !== 'rate_limited';
const isOverload = ({ code, retryAfterMs }: Failure) => retryAfterMs >= 1000 && ['unavailable', 'too_many', 'network'].includes(code);
const isDatabaseOutage = ({ cause }: Failure): boolean => cause === 'database-unavailable';

export class Room {
  readonly sendConsent: SendConsent;
  readonly eventListeners = new Set<(e: ServerEvent) => void>(); // for features that keep their own state
  /** The key of the recording that this client has started, once a recorder has it. It outlasts a reload. */
  recordingKey: RecordingKey | null = null;
  private readonly store: Store<State, Action>;
  private readonly publishing: Publishing;
  private readonly sinks: AudioSinks;
  private readonly entry: RoomOptions;
  private readonly hooks: RoomHooks;

  private signaling: Signaling | null = null;
  private lobby: Lobby | null = null;
  private encrypts = false; // as declared in the last join
  private acceptsFallback = false; // the user, a host, has chosen to join without encryption
  private peerNow: Peer | null = null;
  private encryption: EncryptionSession | null = null;
  private plain: PlainSession | null = null; // in place of `encryption`
  private stopReporting = () => {};
  private recovery: Recovery | null = null;
  private packets: PacketWatch | null = null;
  private views: Views | null = null;
  private sizes: ReadonlyMap<string, Shown> = new Map(); // of tiles, by their keys
  private subscriptions: Subscriptions | null = null;
  private inVain = 0; // seats since there was sound and picture
  private readonly counts = { offers: 0, resumes: 0, rejoins: 0 };
  private resumeGrace: ReturnType<typeof setTimeout> | undefined;
  private lastPass = ''; // for a rejoin in a page that cannot use storage
  private resumedRecording = false; // this session has asked for its recorder again
  private spellings: string[] = []; // of the room: as the link has it, and as it is
  private automaticStay = -1; // the value of `stay` while this client rejoins by itself
  private accountRejoin = -1; // the value of `stay` while a signed-in participant rejoins
  private stay = 0; // counts up when a stay ends, so that what is late for it is noticed

  constructor(store: Store<State, Action>, publishing: Publishing, sinks: AudioSinks, entry: RoomOptions, hooks: RoomHooks) {
    this.store = store;
    this.publishing = publishing;
    this.sinks = sinks;
    this.entry = entry;
    this.hooks = hooks;
    this.sendConsent = new SendConsent(store, entry.asksConsent);
  }

  get peer(): Peer | null {
    return this.peerNow;
  }

  /** The track that another participant's tile may show. With encryption, null until the frames in it are that participant's. */
  findVideo({ mid, participant, kind }: Tile): MediaStreamTrack | null {
    const isOwners = !this.encryption || isSameOrigin(this.encryption.frames.findVideoOrigin(mid), { participant, source: kind === 'screen' ? 'screen' : 'camera' });
    return mid && isOwners ? this.peerNow?.receiver(mid) ?? null : null;
  }

  /** How many offers, resumes and rejoins this client has seen. */
  get stats(): RecoveryStats {
    return { ...this.counts };
  }

  /**
   * Joins, if necessary after a wait in the lobby. Rejects with a Failure if the server, a host or
   * the network refuses, and with `interrupted` if the participant leaves meanwhile. A timeout and a
   * refusal during a takeover are retried. With `awaitCapacity`, so is a refusal by an overloaded server
   * or by one without its database.
   */
  async enter(awaitCapacity = false): Promise<void> {
    const stay = this.stay;
    const { room } = this.store.get();
    let outage: Failure | undefined; // the machine that took the database with it may be a node or the load balancer too
    for (let pass = this.entry.pass(room) || (stay === this.automaticStay ? this.lastPass : ''), briefRetries = 0, timeouts = 0; ; ) {
      const startedAt = Date.now();
      try {
        await this.openSession(pass, timeouts > 0 ? slowLinkTimeoutMs : undefined);
        if (outage) this.endCountDown(stay);
        return;
      } catch (e) {
        if (stay !== this.stay) throw new Failure('interrupted');
        const failure = failureOf(e);
        if (awaitCapacity && isOverload(failure) && isDatabaseOutage(failure)) outage = failure;
        else if (outage && failure.code !== 'network') {
          outage = undefined;
          this.endCountDown(stay);
        }
        if (outage) await this.countDown(outage, true);
        else if (failure.code === 'lobby') pass = await this.knock();
        else if (isBrief(failure) && briefRetries++ < maxBriefRetries) await sleep(Math.max(failure.retryAfterMs, reconnectDelay(briefRetries, Math.random)));
        else if (awaitCapacity && isOverload(failure)) await this.countDown(failure);
        else if (failure.code === 'network' && Date.now() - startedAt > minTimeoutMs && timeouts++ < maxTimeoutRetries) trace('join timed out');
        else throw e;
      }
      if (stay !== this.stay) throw new Failure('interrupted');
    }
  }

  // Waits as long as an overloaded server has asked, and shows the remaining time. With `keepsNotice`, the
  // notice stays during the next attempt, so that it neither flickers nor is announced again.
  private async countDown(failure: Failure, keepsNotice = false): Promise<void> {
    const stay = this.stay;
    const until = Date.now() + failure.retryAfterMs * (1 + 0.2 * Math.random());
    for (let left = until - Date.now(); left > 0 && stay === this.stay; left = until - Date.now()) {
      this.store.dispatch({ type: 'retryIn', seconds: Math.ceil(left / 1000), awaitsDatabase: isDatabaseOutage(failure) });
      await sleep(left % 1000 || 1000);
    }
    if (!keepsNotice) this.endCountDown(stay);
  }

  private endCountDown(stay: number): void {
    if (stay === this.stay) this.store.dispatch({ type: 'retryIn', seconds: 0 });
  }

  private async knock(): Promise<string> {
    const { room, name } = this.store.get();
    const lobby = new Lobby(this.entry.socket, name, {
      token: () => this.entry.token(room, name),
      e2ee: this.encrypts ? e2eeVersion : undefined,
      waiting: (hosted, unencrypted) => this.lobby === lobby && this.store.dispatch({ type: 'lobby', lobby: hosted ? 'hosted' : 'waiting', unencrypted }),
      disconnected: () => this.store.dispatch({ type: 'lobbyDisconnected' }),
    });
    this.lobby = lobby;
    try {
      return await lobby.wait();
    } finally {
      if (this.lobby === lobby) this.lobby = null;
      this.store.dispatch({ type: 'lobby', lobby: '' });
    }
  }

  /** For a host that waits because it cannot encrypt: joins, which makes the meeting fall back. */
  joinUnencrypted(): void {
    this.acceptsFallback = true;
    this.sendConsent.setAgreedAtJoin(true);
    this.lobby?.skip();
  }

  private async openSession(pass: string, openTimeoutMs?: number): Promise<void> {
    if (!globalThis.RTCPeerConnection) throw new Failure('no_webrtc');
    const stay = this.stay;
    const { room, name } = this.store.get();
    const token = await this.entry.token(room, name);
    // A revocation that the lost session has missed must not turn its participant into a guest.
    if (stay === this.accountRejoin && stay === this.stay && this.hooks.isRevoked?.()) this.over('removed', 'signed-out');
    if (stay === this.stay) this.publishing.applyToken(token);
    const [publish, capability] = await Promise.all([this.publishing.publications(), findCapability()]);
    if (stay !== this.stay) throw new Failure('interrupted');
    if (!capability && this.store.get().encryption.pin) throw new Failure('e2ee_unsupported');
    const deliver = (e: ServerEvent) => this.signaling === signaling && this.event(e);
    const signaling: Signaling = new Signaling(this.entry.socket, {
      joined: (reply) => this.joined(signaling, reply, publish, capability),
      event: (e) => this.signaling === signaling && (this.encryption?.text ?? this.plain)?.receive(e, deliver),
      status: (status) => this.signaling === signaling && this.status(status),
      resumed: (reply) => this.signaling === signaling && this.subscriptions?.confirmStanding(!!reply.standing),
      lost: (why) => this.signaling === signaling && this.lost(why),
    });
    this.signaling = signaling;
    this.encrypts = !!capability;
    await signaling.join({ token, name, publish, transientReactions: true, data: this.entry.data, ...(this.acceptsFallback && { unencrypted: true }), client: this.entry.client, callMember: this.entry.findCallMember?.(), ...(pass && { pass }), ...(stay === this.automaticStay && { rejoin: true }), ...(capability && { e2ee: e2eeVersion, features: [...clientFeatures, 'call-resumption', 'recording-resumption', 'viewers-2', ...hasPassedAV1Test() ? ['av1'] : []] }) }, openTimeoutMs).catch((e: unknown) => {
      throw failureOf(e).problem === 'e2ee_required' ? new Failure('e2ee_unsupported', failureOf(e).message) : e;
    });
  }

  /** Ends the session. With `returning`, as when the page is unloaded, a meeting that it leaves empty waits. */
  leave(returning = false): void {
    this.stay++;
    this.inVain = 0;
    this.acceptsFallback = false;
    if (returning) this.keepForReturn();
    this.signaling?.leave(returning);
    this.tearDown();
    this.sendConsent.reset();
  }

  /** Host only: ends the meeting for all participants. The `removed` event then ends this session too. */
  async end(): Promise<void> {
    await this.need().request('end', {});
  }

  /** Asks anything that the protocol has. */
  async ask<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]> {
    const channel = this.encryption?.text ?? this.plain;
    if (!channel) throw new Failure('session_gone');
    if (type === 'record.start') return await this.requestRecording(fields as Fields<'record.start'>) as ReplyTo[T];
    const telephones = this.encryption?.telephones;
    const [admissions, lifetimeMs] = findAdmissions({ type, ...fields } as ClientRequest, this.store.get().knocks);
    for (const [id, kind] of admissions) telephones?.grant(id, performance.now(), lifetimeMs, kind);
    try {
      return await channel.request(type, fields);
    } catch (e) {
      for (const [id] of admissions) telephones?.cancel(id);
      throw e;
    }
  }

  /** The current session's encryption for polls. */
  get cipher(): ObjectCipher | undefined {
    return this.encryption?.text.messages ?? this.plain?.cipher;
  }

  /** Lets the node name one streaming connector for this client to add, or withdraws that. */
  consentToStreaming(granted: boolean): void {
    if (granted) this.encryption?.streaming.grant(performance.now());
    else this.encryption?.streaming.cancel();
  }

  /** Encrypts a secret to a certified connector that this client has added. */
  async sealForConnector(participant: string, purpose: string, secret: Uint8Array): Promise<Uint8Array> {
    if (!this.encryption) throw new Failure('e2ee_no_key');
    return this.encryption.connectors.seal(participant, purpose, secret);
  }

  /** The encrypted viewer link of the meeting. Throws outside an encrypted session. */
  get viewerLinks(): EncryptionSession['viewerLinks'] {
    if (!this.encryption) throw new Failure('viewer_link_unencrypted');
    return this.encryption.viewerLinks;
  }

  /** Derives a key from the current epoch for an application's own use. */
  async exportKey(label: string): Promise<{ epoch: number; key: Uint8Array }> {
    if (!this.encryption) throw new Failure('e2ee_no_key');
    return this.encryption.exportKey(label);
  }

  /** Host only: admits or denies the listed clients of the lobby; with an empty list, all of them. */
  async admit(listed: string[], refuse: boolean): Promise<void> {
    const waiting = this.store.get().knocks;
    const connectors = !refuse && waiting.some((k) => k.telephone || k.connector);
    const knocks = listed.length === 0 ? waiting.map((k) => k.knock) : listed;
    for (let i = 0; i < knocks.length; i += limits.tracksPerRequest) {
      await this.ask('admit', { knocks: knocks.slice(i, i + limits.tracksPerRequest), refuse, ...(connectors && { connectors }) });
    }
  }

  /** Host only. `afterRemoval: false` lets those who were removed return by the link. */
  async setDoor(door: Door): Promise<void> {
    await this.need().request('door', door.afterRemoval === false ? { door, reopen: true } : { door });
  }

  /** Host only: makes breakout rooms and sends people there; after some seconds everybody is called back, 0: when a host does it. */
  async openBreakouts(rooms: BreakoutPlan[], seconds: number): Promise<void> {
    await this.need().request('breakout.open', { rooms, seconds });
  }

  /** Host only: calls everybody back, after some seconds or at once. */
  async closeBreakouts(seconds: number): Promise<void> {
    await this.need().request('breakout.close', { seconds });
  }

  /** Goes to a breakout room, or with '' to the main one; a host may send somebody else. */
  async move(room: string, participant = ''): Promise<void> {
    await this.need().request('breakout.move', { ...(room && { room }), ...(participant && { participant }) });
  }

  /** Everywhere: a host writes to all breakout rooms. */
  async chat(text: string, everywhere = false): Promise<void> {
    await this.ask('chat', { text, everywhere, archivable: isArchived(this.store.get()) });
  }

  async editLine(line: string, text: string): Promise<void> {
    await this.ask('chat.edit', { line, text });
  }

  async deleteLine(line: string): Promise<void> {
    await this.ask('chat.delete', { line });
  }

  async raiseHand(raised: boolean): Promise<void> {
    await this.need().request('hand', { raised });
  }

  async react(emoji: string): Promise<void> {
    await this.need().request('react', { emoji });
  }

  async rename(name: string): Promise<void> {
    await this.need().request('rename', { name });
  }

  /** Captions in a language; '' for no more of them. */
  async captions(language: string): Promise<void> {
    await this.need().request('captions', { language });
  }

  /** Host only. Without a participant it is about everybody else, where the action allows that. */
  async moderate(action: HostAction, participant = '', track = ''): Promise<void> {
    await this.need().request('moderate', { action, ...(participant && { participant }), ...(track && { track }) });
  }

  /** Host only. With `connectorOnly` it causes no fallback, and resolves to a reason if nothing is recorded. */
  async startRecording(connectorOnly: boolean): Promise<RecorderAbsence | undefined> {
    return (await this.requestRecording({ connectorOnly })).declined;
  }

  private async requestRecording(fields: Fields<'record.start'>): Promise<ReplyTo['record.start']> {
    const consent = this.encryption?.consent;
    consent?.grant(performance.now());
    const reply = await this.need().request('record.start', fields).catch((e: unknown) => {
      consent?.cancel();
      throw e;
    });
    if (reply.declined) consent?.cancel();
    return reply;
  }

  /** Gives the file key of a recording to the recorder that this client has added. */
  async sendFileKey(connector: string, recording: string, fileKey: Uint8Array): Promise<void> {
    if (!this.encryption) throw new Failure('e2ee_no_key');
    const sealed = await this.encryption.connectors.seal(connector, fileKeyPurpose(recording), fileKey);
    await this.need().request('record.key', { connector, recording, sealed: base64url(sealed) });
    this.recordingKey = { id: recording, fileKey: new Uint8Array(fileKey) };
  }

  async stopRecording(): Promise<void> {
    await this.need().request('record.stop', {});
  }

  /** Asks for new ICE credentials, as after a change of network. */
  async restart(): Promise<void> {
    await this.need().request('restart', {});
  }

  /** How large the tiles are, by their keys; those that are not there are not to be seen. */
  showing(sizes: ReadonlyMap<string, Shown>): void {
    this.sizes = sizes;
    this.show();
  }

  /** Tests the socket, which may have died silently while the page was hidden. */
  checkConnection(): void {
    this.signaling?.probe();
  }

  networkChanged(): void {
    this.signaling?.nudge();
    this.recovery?.networkChanged();
  }

  /** Breaks the socket as a bad network would. For tests. */
  dropSocket(): void {
    this.signaling?.drop();
  }

  private need(): Signaling {
    if (!this.signaling) throw new Failure('session_gone');
    return this.signaling;
  }

  private joined(signaling: Signaling, reply: JoinOK, publish: Publication[], capability: Capability | null): void {
    if (this.signaling !== signaling) return;
    if (isWeaker(pinOfPolicy(reply.encryption), this.store.get().encryption.pin)) throw new Failure('e2ee_downgrade');
    trace('joined', reply.participant);
    this.views = new Views((views) => signaling.request('view', { views }));
    this.subscriptions = new Subscriptions(signaling, this.views, () => (this.signaling === signaling ? this.selectTracks() : null));
    this.inVain++;
    const recovery = new Recovery({
      restart: () => {
        signaling.checkPath();
        return signaling.request('restart', {});
      },
      rejoin: () => {
        if (this.signaling !== signaling) return;
        if (this.inVain < seatsInVain) void this.rejoin(0);
        else this.over('failed', 'media');
      },
      media: (media) => {
        // With loss, DTLS takes many seconds more than ICE. Chromium can report ICE before it leaves `new`.
        if (media === 'connected' && ['new', 'connecting'].includes(peer.pc.connectionState)) return;
        if (media === 'connected') this.inVain = 0;
        this.store.dispatch({ type: 'media', media });
      },
    });
    this.encryption = capability ? this.encrypt(signaling, capability, reply) : null;
    const plain = this.encryption ? null : new PlainSession(this.sendConsent, (type, fields) => signaling.request(type, fields));
    const gate = (track: MediaStreamTrack | null) => (!plain || plain.maySend ? track : null);
    const peer = new Peer(reply.iceServers, {
      frames: this.encryption?.frames,
      trackFor: (source) => gate(this.publishing.trackFor(source)),
      modeFor: (source) => this.publishing.modeFor(source),
      changed: () => this.receiversChanged(peer),
      iceState: (state) => this.peerNow === peer && recovery.ice(state),
      serverMoved: () => signaling.probe(serverMovedProbeMs),
      failed: () => recovery.server('failed'),
    });
    this.recovery = recovery;
    const packets = this.packets = new PacketWatch();
    void packets.watch(peer.pc, () => signaling.checkPath(() => packets.hasReturned(peer.pc)));
    this.peerNow = peer;
    this.plain = plain;
    this.stopReporting = reportWithholding(this.store, (type, fields) => signaling.request(type, fields));
    this.spellings = [...new Set([...this.spellings.includes(reply.room) ? this.spellings : [], this.store.get().room, reply.room])];
    this.keepPass(reply.pass);
    const before = this.store.get();
    const remainder = takeRemainder(reply.room);
    const resumes = this.resumedRecording = remainder.sponsors && reply.recording.active;
    this.recordingKey = resumes ? remainder.recordingKey : null;
    // Another host may have started the next meeting.
    if (!reply.roster.some((p) => p.role === 'host' && p.id !== reply.participant)) this.encryption?.chatKeys.restore(remainder.chatKeys, reply.encryption.epoch);
    if ((remainder.recorded || (before.screen === 'meeting' && before.recording.active)) && !reply.recording?.active) this.hooks.recordingOver('interrupted', false);
    this.store.dispatch({ type: 'joined', reply });
    if (this.encryption) this.encryption.start(reply.encryption);
    else this.store.dispatch({ type: 'encryption', update: { set: { mode: 'unsupported', policy: reply.encryption.policy } } });
    plain?.start((source) => peer.setTrack(source, gate(this.publishing.trackFor(source))));
    this.publishing.attach({
      setTrack: (source, track) => peer.setTrack(source, gate(track)),
      mute: (track, muted) => signaling.request('mute', { track, muted }),
      publish: (publications) => signaling.request('publish', { publications }),
      unpublish: (tracks) => signaling.request('unpublish', { tracks }),
    }, publish, reply.tracks);
    this.subscribe();
    this.readHistory(signaling);
    if (resumes) this.requestRecording({ resume: true }).catch(() => (this.recordingKey = null));
    const { captionsIn } = this.store.get();
    if (captionsIn) signaling.request('captions', { language: captionsIn }).catch(() => undefined);
  }

  keepPass(pass: string): void {
    this.lastPass = pass;
    for (const room of this.spellings) this.entry.keep(room, pass);
  }

  // The meeting waits for its last participant, whose keys nobody else has.
  private keepForReturn(): void {
    const { room, me, people, recording, encryption } = this.store.get();
    if (!this.peerNow || people.some((p) => p.id !== me && isPerson(p))) return;
    keepRemainder(room, {
      chatKeys: this.encryption?.chatKeys.serialize() ?? new Uint8Array(), recorded: recording.active, recordingKey: this.recordingKey,
      sponsors: recording.active && (this.resumedRecording || encryption.members.some((m) => isRecorder(m) && m.connector?.admittedBy === me)),
    });
  }

  private encrypt(signaling: Signaling, capability: Capability, reply: JoinOK): EncryptionSession {
    return new EncryptionSession(capability, this.store, reply, {
      request: (type, fields) => signaling.request(type, fields),
      identity: this.entry.identity,
      sendConsent: this.sendConsent,
      started: () => this.subscribe(),
      entered: this.entry.observeEpochs?.(),
      unencryptable: (source) => this.publishing.stopUnencryptable(source),
      failed: (reason) => {
        trace('e2ee session failed', reason);
        if (this.signaling === signaling) void this.rejoin(1000);
      },
      workerFailed: (reason) => {
        trace('frame worker failed', reason);
        if (this.signaling !== signaling) return;
        if (this.inVain < seatsInVain) void this.rejoin(1000);
        else this.over('failed', 'e2ee_worker');
        for (const source of ['microphone', 'camera', 'screen'] as const) this.publishing.stopUnencryptable(source);
      },
    });
  }

  private event(e: ServerEvent): void {
    const before = this.store.get();
    this.store.dispatch({ type: 'event', event: e });
    this.encryption?.handle(e);
    for (const listener of this.eventListeners) listener(e);
    switch (e.type) {
      case 'offer':
        this.counts.offers++;
        void this.answer(e);
        return;
      case 'media':
        trace('media', e.state);
        this.recovery?.server(e.state);
        return;
      case 'slots':
        this.playSound();
        return;
      case 'demand':
        trace('demand', `${e.track} ${e.layers} ${e.maxBitrate ?? ''}`);
        void this.peerNow?.demand(e);
        return;
      case 'joined':
        if (isPerson(e.participant) && !e.resumed) this.hooks.came(e.participant.name); // the others have an indicator
        break;
      case 'updated':
        if (e.participant.hand && e.participant.id !== before.me && !before.people.find((p) => p.id === e.participant.id)?.hand) this.hooks.raised(e.participant.name);
        break;
      case 'left': {
        const who = before.people.find((p) => p.id === e.participant);
        if (who && isPerson(who) && e.reason !== 'moved' && !e.resuming) this.hooks.went(who.name, e.reason === 'removed');
        this.playSound();
        break;
      }
      case 'trackMuted':
        if (e.participant === before.me && e.muted && e.by !== before.me) {
          this.stopped(e.track);
        }
        return;
      case 'trackRemoved':
        if (e.participant === before.me) this.stopped(e.track);
        this.playSound();
        break;
      case 'reaction': {
        const { id } = this.store.get().reactions.slice(-1)[0] ?? { id: 0 };
        setTimeout(() => this.store.dispatch({ type: 'reactionGone', id }), reactionMs);
        return;
      }
      case 'moved': // devices, own tracks and the connection stay; only who is there is new
        trace('moved', e.room);
        this.subscriptions?.forgetTracks();
        if (this.signaling) this.readHistory(this.signaling);
        this.playSound();
        break;
      case 'role':
        this.keepPass(e.pass);
        this.signaling?.probe(); // the ping ends the previous token
        if (e.role === before.role) this.hooks.linksReset?.();
        else this.hooks.role(e.role);
        return;
      case 'chat':
        if (e.from !== before.me && before.panel !== 'chat') this.hooks.wrote(e.name, e.text);
        return;
      case 'recording': // that it begins is said by the mark itself
        if (!e.recording.active) [this.recordingKey, this.resumedRecording] = [null, false];
        if (!e.recording.active && (before.recording.active || e.recording.ended === 'failed')) this.hooks.recordingOver(e.recording.ended ?? '', !!e.starterRemoved);
        return;
      case 'removed':
        this.removed(e.reason === 'room_closed' || e.reason === 'ended' ? 'ended' : 'removed', e.cause);
        return;
      case 'closing':
        this.store.dispatch({ type: 'link', link: 'closing' });
        void this.rejoin(e.retryAfterMs + Math.random() * 500);
        return;
      default:
        break;
    }
    this.subscribe();
  }

  private readHistory(signaling: Signaling): void {
    if (!isAllowed(this.store.get(), 'readChat')) return;
    this.ask('history', {}).then(
      ({ lines }) => this.signaling === signaling && this.store.dispatch({ type: 'history', lines }),
      (e: unknown) => trace('no history', failureOf(e).code),
    );
  }

  // A host has muted or ended an own track.
  private stopped(track: string): void {
    const source = this.publishing.mutedByOther(track);
    if (source) this.hooks.mutedByHost(source);
  }

  private async answer(offer: OfferEvent): Promise<void> {
    const { peerNow: peer, signaling } = this;
    if (!peer || !signaling) return;
    trace('offer', offer.number);
    try {
      const sdp = await peer.answer(offer);
      if (this.peerNow !== peer) return;
      await signaling.request('answer', { number: offer.number, sdp });
      trace('answered', offer.number);
    } catch (e) {
      if (this.peerNow !== peer) return;
      const failure = failureOf(e);
      trace('answer failed', `${failure.code} ${failure.message}`);
      // A stale offer is followed by a newer one; anything else leaves the two ends apart, and only a new start mends that.
      if (failure.code !== 'stale_offer') void this.rejoin(1000);
    }
  }

  private show(): void {
    this.views?.show(viewsOf(this.store.get(), this.sizes));
  }

  /** Subscribes to the wanted tracks, with one request for those of one turn of the event loop. */
  subscribe(): void {
    this.show();
    queueMicrotask(() => this.subscriptions?.update());
  }

  private selectTracks(): Selection | null {
    // Before it has keys, a client would be sent key frames that it cannot decrypt.
    if (this.encryption?.started === false) return null;
    const state = this.store.get();
    const present = wantedTracks(state);
    return { present, wanted: this.entry.selectTracks?.(state) ?? present, wantsAll: isAllowed(state, 'subscribe') && (this.entry.wantsAllTracks?.() ?? true) };
  }

  private receiversChanged(peer: Peer): void {
    if (this.peerNow !== peer) return;
    this.store.dispatch({ type: 'receivers' });
    this.playSound();
  }

  private playSound(): void {
    const { slots, people } = this.store.get();
    const audio = new Set(people.flatMap((p) => p.tracks.filter((t) => t.kind === 'audio').map((t) => t.id)));
    const playing = new Map<string, MediaStreamTrack>();
    for (const slot of slots) {
      const track = audio.has(slot.track) ? this.peerNow?.receiver(slot.mid) : null;
      if (track) playing.set(slot.mid, track);
    }
    this.sinks.sync(playing);
  }

  private status(status: 'open' | 'resuming'): void {
    clearTimeout(this.resumeGrace);
    if (status === 'resuming') {
      this.resumeGrace = setTimeout(() => this.store.dispatch({ type: 'link', link: 'resuming' }), resumeGraceMs);
      return;
    }
    this.counts.resumes++;
    // A new socket works where packets do not arrive, so the address has changed.
    const { packets, recovery } = this;
    setTimeout(() => recovery?.suspectPath(() => !!packets?.hasStopped), mediaGraceMs);
    if (this.store.get().link !== 'resuming') return;
    this.store.dispatch({ type: 'link', link: 'open' });
    this.hooks.back();
  }

  private lost(why: Lost): void {
    trace('session lost', why);
    switch (why) {
      case 'expired':
        void this.rejoin(0);
        break;
      case 'replaced':
        this.over('replaced');
        break;
      case 'removed':
        this.over('removed');
        break;
      case 'refused':
        this.over('failed', 'rate_limited');
        break;
    }
  }

  // Starts a new session with a new token and peer connection; tries until it
  // works, is refused for good, or five minutes have passed.
  async rejoin(waitMs: number): Promise<void> {
    const stay = this.automaticStay = ++this.stay;
    const { link, media, people, me } = this.store.get();
    if (people.some((p) => p.id === me && p.domain)) this.accountRejoin = stay;
    if (link === 'closing') this.signaling?.close();
    else this.signaling?.leave(true); // or the others have the old seat beside the new one until it expires
    this.keepForReturn();
    this.tearDown();
    if (link !== 'closing') this.store.dispatch({ type: 'link', link: 'rejoining' });
    if (media !== 'blocked') this.store.dispatch({ type: 'media', media: 'connecting' }); // else what is said about that stays
    const until = Date.now() + rejoinForMs;
    await sleep(waitMs);
    for (let attempt = 0; ; attempt++) {
      if (stay !== this.stay) return;
      try {
        await this.enter();
        this.counts.rejoins++;
        if (people.some((p) => p.id === me && p.hand)) this.raiseHand(true).catch(() => undefined);
        if (media !== 'blocked') this.hooks.back();
        return;
      } catch (e) {
        if (stay !== this.stay) return;
        const failure = failureOf(e);
        trace('rejoin failed', failure.code);
        if (failure.code === 'room_closed' || failure.code === 'meeting_ended') return this.over('ended');
        if (failure.code === 'removed') return this.removed('removed', failure.cause);
        if (failure.cause === 'replaced') return this.over('replaced');
        if (final.has(failure.code) || failure.problem === 'application_token' || Date.now() > until) return this.over('failed', failure.problem);
        if (isDatabaseOutage(failure)) this.store.dispatch({ type: 'link', link: 'rejoining' }); // any restart is over
        // A restarting server is not overloaded, and the interface already says what it is doing.
        if (isOverload(failure) && this.store.get().link !== 'closing') await this.countDown(failure);
        else await sleep(Math.max(failure.retryAfterMs, backoff(attempt, Math.random)));
      }
    }
  }

  private removed(over: Over, cause?: string): void {
    this.over(over, cause);
    if (cause) this.hooks.accessEnded?.();
  }

  private over(over: Over, code?: string): void {
    this.leave();
    this.store.dispatch(code ? { type: 'over', over, code } : { type: 'over', over });
  }

  private tearDown(): void {
    clearTimeout(this.resumeGrace);
    this.store.dispatch({ type: 'retryIn', seconds: 0 });
    this.lobby?.leave();
    this.lobby = null;
    this.recovery?.stop();
    this.recovery = null;
    this.views?.close();
    this.views = null;
    this.stopReporting();
    this.publishing.detach();
    this.peerNow?.close();
    this.peerNow = null;
    this.encryption?.close();
    this.encryption = this.plain = null;
    this.signaling = null;
    this.sinks.sync(new Map());
  }
}
