// What the page shows, as one value, and how each action changes it. Pure: no
// browser, no network, so that every change can be tested. Only the reducer
// makes new states; the screens in ui/ read them.

import { addCall, updateCall } from '../calls';
import type { OutgoingCall } from '../calls';
import { initialConsent } from '../e2ee/sendconsent';
import type { ConsentAction, ConsentState } from '../e2ee/sendconsent';
import { initialEncryption, updateEncryption } from '../e2ee/status';
import type { ConnectorKind, EncryptionStatus, EncryptionUpdate, Pin } from '../e2ee/status';
import { plainLook } from './look';
import type { Look } from './look';
import type { Devices, MediaProblem } from './media';
import type { AccountPage, When } from '../route';
import { findParticipant, isPersonRow, isWellFormed, participantRows, readRoster } from './rows';
import { isAllowed } from './permissions';
import type { ApplicationClaims } from './permissions';
import type { Plan } from './plan';
import type { BreakoutState, CaptionLineEvent, ChatLine, DialIn, Door, Grade, Guard, JoinOK, Knocker, Participant, RecordingState, Role, ServerEvent, Slot, Source, Track, UnrecordedTrack } from '../wire';

/** The screen that the web client shows. */
export type Screen = 'start' | 'preview' | 'meeting' | 'over' | 'account' | 'messages';
export type Panel = '' | 'people' | 'chat' | 'polls';
export type Dialog = '' | 'settings' | 'network' | 'breakouts' | 'schedule' | 'leave' | 'recordings' | 'stream' | 'encryption' | 'phone' | 'background' | 'captions';
/** State of the signaling connection. */
export type Link = 'joining' | 'open' | 'resuming' | 'rejoining' | 'closing';
/** State of the media connection, combining what the browser and the server report. */
export type Media = 'connecting' | 'connected' | 'interrupted' | 'blocked';
/**
 * Waiting-room state: '' if not waiting, `hosted` if a host is present to admit the participant,
 * otherwise `waiting`.
 */
export type Lobby = '' | 'waiting' | 'hosted';
/** The user's role if the user waits for lack of end-to-end encryption. A host may join anyway. */
export type UnencryptedWait = '' | 'guest' | 'host';
/**
 * Why the meeting ended for the local participant. `replaced` means that the session was resumed in
 * another window.
 */
export type Over = 'left' | 'removed' | 'ended' | 'replaced' | 'failed';

/** State of a local media source. */
export interface Own {
  on: boolean; // requested state: unmuted, camera on, or sharing
  busy: boolean; // the device is being opened
  /** While `on`: the system has paused the device, as for a telephone call. Turning the source on again reopens it. */
  interrupted?: boolean;
  problem: MediaProblem | ''; // why the source could not be turned on
  track: string; // track ID in the meeting; '' before publishing
}
/** A local media source. */
export type OwnSource = 'microphone' | 'camera' | 'screen';

export type { ChatLine } from '../wire';
export type { Corner, Layout, Look } from './look';
export type { Plan };
/** Somebody came or went, for the line in the chat that says so. */
export interface Passage { id: string; name: string; came: boolean; at: number }
/** An emoji that is in the air for a moment. */
export interface Reaction { id: number; participant: string; emoji: string }
/** The latest text of a passage. */
export type Caption = Omit<CaptionLineEvent, 'type'>;
/** The tone `member` announces a key holder. No notice of another tone displaces it. */
export interface Notice { id: number; text: string; tone: 'plain' | 'warn' | 'chat' | 'member' }

export interface State {
  screen: Screen;
  page: AccountPage; // of the account
  room: string;
  linkedRoom: string; // as the link names it; `room` is the node's name for it after joining
  name: string;
  busy: '' | 'creating' | 'joining';
  problem: string; // shown on start, preview and over; see errorText
  needsOwner: boolean; // the server wants the owner token to open meetings
  over: Over;
  devices: Devices;
  code: string; // the short code of the room, where one was asked for
  dialIn: DialIn; // what the server's SIP gateways offer
  when: When | null; // a scheduled meeting is
  scheduled: Plan | null; // the server's entry for this room
  planned: Plan | null; // the one that has just been scheduled, while the dialog tells of it
  unencryptedWait: UnencryptedWait; // meaningful while `lobby` is set
  lobbyDisconnected: boolean; // likewise
  lobby: Lobby; // on the preview page, while a host has to let one in
  retryInSeconds: number; // until the next attempt to join an overloaded server; 0 if not waiting
  awaitsDatabase?: boolean; // the reason for that wait is a database outage

  me: string;
  role: Role;
  people: readonly Participant[];
  slots: readonly Slot[];
  speaker: string;
  spoke: string; // who of the others spoke last
  encryption: EncryptionStatus;
  consent: ConsentState;
  recording: RecordingState;
  unrecorded: readonly UnrecordedTrack[]; // tracks that the recording is missing now; empty except for hosts
  application: ApplicationClaims | null; // of the latest join token
  /** @internal */
  hasWhiteboard?: boolean;
  /** @internal The mids of the slots whose frames arrive and cannot be decrypted. */
  droppedSlots?: readonly string[];
  canRecord: boolean; // this server does
  recordingSpaceLow: boolean;
  guard: Guard | null; // what the hosts have allowed; null if the room is not guarded
  door: Door; // who else may come in
  knocks: readonly Knocker[]; // who waits for a host; hosts know, others see none
  calls: readonly OutgoingCall[];
  recorderLost: boolean; // the recording may have gaps, because the connector gets no new keys
  recordingLacksKey: boolean; // the connector has not got this host's file key
  recordingBusy: boolean; // the host has asked to begin or end it
  breakouts: BreakoutState; // hosts see who is in them
  breakout: string; // the one that one is in, '' for the main room
  reactions: readonly Reaction[];
  captionsIn: string; // language of the captions that are shown, '*' for all, '' for none
  captions: readonly Caption[]; // the newest passages, the oldest first
  own: Readonly<Record<OwnSource, Own>>;
  link: Link;
  media: Media;
  receivers: number; // grows when slots may have new receivers
  soundBlocked: boolean;
  /** For a host: the destination that the live stream does not reach at present, or ''. */
  interruptedStream: string;

  quality: Readonly<Record<string, Grade>>; // how tracks arrive that do not arrive well
  pinned: string; // key of the tile that is to be large, '' for none
  look: Look;
  panel: Panel;
  dialog: Dialog;
  confirming: string; // participant that the host is about to remove
  chat: readonly ChatLine[];
  passages: readonly Passage[];
  mine: readonly string[]; // participant ids under which one has written: each seat has another
  editing: string; // own line of chat that the draft is to replace, '' for none
  draft: string;
  draftStatus: '' | 'sending' | 'failed'; // until the draft changes
  unread: number;
  unreadFrom: string; // the first line that was not seen, '' if all were
  notices: readonly Notice[];
  language: string; // a change redraws everything
}

export type Action =
  | { type: 'start' }
  | { type: 'preview'; room: string; when?: When | null; pin?: Pin }
  | { type: 'application'; claims: ApplicationClaims | null }
  | { type: 'code'; code: string }
  | { type: 'dialIn'; dialIn: DialIn }
  | { type: 'dialing'; call: string; number: string }
  | { type: 'callDismissed'; call: string }
  | { type: 'messages' }
  | { type: 'account'; page: AccountPage }
  | { type: 'name'; name: string }
  | { type: 'busy'; busy: State['busy'] }
  | { type: 'problem'; code: string }
  | { type: 'needsOwner' }
  | { type: 'planned'; plan: Plan }
  | { type: 'schedule'; room: string; plan: Plan | null } // also announces a new list of the account's meetings
  | { type: 'hostTokens' } // the host tokens of this browser may have changed
  | { type: 'shareOrigin' | 'invitations' } // the origin of shared links may have changed
  | { type: 'over'; over: Over; code?: string }
  | { type: 'devices'; devices: Devices }
  | { type: 'own'; source: OwnSource; set: Partial<Own> }
  | { type: 'joined'; reply: JoinOK }
  | { type: 'event'; event: ServerEvent }
  | { type: 'encryption'; update: EncryptionUpdate }
  | ConsentAction
  | { type: 'lobbyDisconnected' }
  | { type: 'lobby'; lobby: Lobby; unencrypted?: UnencryptedWait }
  | { type: 'retryIn'; seconds: number; awaitsDatabase?: boolean }
  | { type: 'link'; link: Link }
  | { type: 'media'; media: Media }
  | { type: 'recordingBusy'; busy: boolean }
  | { type: 'recordingLacksKey'; lacks: boolean }
  | { type: 'receivers' }
  | { type: 'droppedSlots'; mids: readonly string[] }
  | { type: 'history'; lines: readonly ChatLine[] }
  | { type: 'edit'; line: string } // '' gives it up
  | { type: 'reactionGone'; id: number }
  | { type: 'captionsIn'; language: string }
  | { type: 'interruptedStream'; destination: string }
  | { type: 'sound'; blocked: boolean }
  | { type: 'pin'; key: string }
  | { type: 'panel'; panel: Panel }
  | { type: 'look'; set: Partial<Look> }
  | { type: 'dialog'; dialog: Dialog }
  | { type: 'confirm'; participant: string }
  | { type: 'draft'; text: string; status?: 'sending' | 'failed' }
  | { type: 'notice'; notice: Notice }
  | { type: 'noticeGone'; id: number }
  | { type: 'language'; language: string };

export const chatKept = 500;
const noticesShown = 4;
const passagesKept = 100;
const reactionsShown = 40;
const captionsShown = 6;
const nothing: Own = { on: false, busy: false, problem: '', track: '' };

const noRecordingWarnings = { unrecorded: [], recorderLost: false, recordingLacksKey: false };
const notRecorded: RecordingState = { active: false, since: 0, by: '' };
const open: Door = { lobby: false, locked: false };
const together: BreakoutState = { rooms: [], endsAt: 0 };

/** The value of `devices` until the browser has listed them. */
export const unlistedDevices: Devices = { microphone: [], camera: [], speaker: [] };

export function initialState(name: string, language: string, look = plainLook): State {
  return {
    screen: 'start', page: 'mine', room: '', linkedRoom: '', name, busy: '', problem: '', needsOwner: false, over: 'left',
    devices: unlistedDevices, code: '', when: null, scheduled: null, planned: null, lobby: '', unencryptedWait: '', lobbyDisconnected: false, retryInSeconds: 0,
    me: '', role: 'participant', people: [], slots: [], speaker: '', spoke: '', encryption: initialEncryption, consent: initialConsent,
    application: null,
    recording: notRecorded, ...noRecordingWarnings, canRecord: false, recordingSpaceLow: false, recordingBusy: false, door: open, guard: null, knocks: [], dialIn: {}, calls: [],
    own: { microphone: nothing, camera: nothing, screen: nothing },
    link: 'joining', media: 'connecting', receivers: 0, soundBlocked: false, interruptedStream: '',
    breakouts: together, breakout: '', reactions: [], captionsIn: '', captions: [],
    quality: {}, pinned: '', look, panel: '', dialog: '', confirming: '',
    chat: [], passages: [], mine: [], editing: '', draft: '', draftStatus: '', unread: 0, unreadFrom: '', notices: [],
    language,
  };
}

export function reduce(s: State, a: Action): State {
  switch (a.type) {
    case 'start':
      return { ...initialState(s.name, s.language, s.look), needsOwner: s.needsOwner, devices: s.devices };
    case 'preview':
      return {
        ...initialState(s.name, s.language, s.look), screen: 'preview', room: a.room, linkedRoom: a.room, when: a.when ?? null, devices: s.devices,
        own: { ...s.own, screen: nothing }, encryption: { ...initialEncryption, pin: a.pin ?? '' },
      };
    case 'application':
      return { ...s, application: a.claims, name: a.claims?.name || s.name };
    case 'code':
      return { ...s, code: a.code };
    case 'dialIn':
      return { ...s, dialIn: a.dialIn };
    case 'dialing':
      return { ...s, calls: addCall(s.calls, a.call, a.number) };
    case 'callDismissed':
      return { ...s, calls: s.calls.filter((c) => c.call !== a.call) };
    case 'messages':
      return { ...initialState(s.name, s.language, s.look), screen: 'messages', devices: s.devices, notices: s.notices };
    case 'account':
      return { ...initialState(s.name, s.language), screen: 'account', page: a.page, devices: s.devices };
    case 'name':
      return { ...s, name: s.application?.name || a.name, problem: '' };
    case 'busy':
      return { ...s, busy: a.busy, problem: a.busy ? '' : s.problem };
    case 'problem':
      return { ...s, busy: '', lobby: '', problem: a.code };
    case 'needsOwner':
      return { ...s, busy: '', needsOwner: true };
    case 'schedule':
      return a.room === s.room ? { ...s, scheduled: a.plan, code: a.plan?.code ?? s.code } : s;
    case 'hostTokens':
    case 'shareOrigin':
    case 'invitations':
      return { ...s };
    case 'planned':
      return { ...s, planned: a.plan };
    case 'over':
      return {
        ...initialState(s.name, s.language, s.look), screen: 'over', over: a.over, problem: a.code ?? '', room: s.room, linkedRoom: s.linkedRoom,
        devices: s.devices, own: { ...s.own, screen: nothing }, needsOwner: s.needsOwner,
        encryption: { ...initialEncryption, pin: s.encryption.pin },
      };
    case 'devices':
      return { ...s, devices: a.devices };
    case 'own':
      return { ...s, own: { ...s.own, [a.source]: { ...s.own[a.source], ...a.set } } };
    case 'joined':
      return joined(s, a.reply);
    case 'event':
      return event(s, a.event);
    case 'encryption': {
      const encryption = updateEncryption(s.encryption, a.update);
      if (encryption.mode === 'encrypted' && s.encryption.mode !== 'encrypted') return { ...withoutPlaintext(s), encryption };
      return encryption === s.encryption ? s : { ...s, encryption };
    }
    case 'consent':
      return { ...s, consent: { ...s.consent, ...a.set } };
    case 'lobby':
      return { ...s, lobby: a.lobby, unencryptedWait: a.unencrypted ?? '', lobbyDisconnected: false };
    case 'lobbyDisconnected':
      return { ...s, lobbyDisconnected: true };
    case 'retryIn':
      return s.retryInSeconds === a.seconds ? s : { ...s, retryInSeconds: a.seconds, awaitsDatabase: a.awaitsDatabase ?? false };
    case 'link':
      return { ...s, link: a.link };
    case 'media':
      return s.media === a.media ? s : { ...s, media: a.media };
    case 'recordingLacksKey':
      return s.recordingLacksKey === a.lacks ? s : { ...s, recordingLacksKey: a.lacks };
    case 'recordingBusy':
      return { ...s, recordingBusy: a.busy };
    case 'receivers':
      return { ...s, receivers: s.receivers + 1 };
    case 'sound':
      return s.soundBlocked === a.blocked ? s : { ...s, soundBlocked: a.blocked };
    case 'droppedSlots':
      return a.mids.join() === (s.droppedSlots ?? []).join() ? s : { ...s, droppedSlots: a.mids };
    case 'interruptedStream':
      return s.interruptedStream === a.destination ? s : { ...s, interruptedStream: a.destination };
    case 'pin':
      return { ...s, pinned: s.pinned === a.key ? '' : a.key };
    case 'look':
      return { ...s, look: { ...s.look, ...a.set } };
    case 'panel':
      if (a.panel === 'chat' && !isAllowed(s, 'readChat')) return s;
      // What was new stays marked while the chat is open, and is read when it is left.
      return a.panel === 'chat'
        ? { ...s, panel: a.panel, confirming: '', unread: 0, notices: s.notices.filter((n) => n.tone !== 'chat') }
        : { ...s, panel: a.panel, confirming: '', unreadFrom: s.panel === 'chat' ? '' : s.unreadFrom };
    case 'history':
      return { ...s, chat: merged(s.chat, a.lines) };
    case 'edit':
      return { ...s, editing: a.line, draftStatus: '', draft: s.chat.find((line) => line.id === a.line)?.text ?? '' };
    case 'reactionGone':
      return { ...s, reactions: s.reactions.filter((r) => r.id !== a.id) };
    case 'captionsIn':
      return { ...s, captionsIn: a.language, captions: [] };
    case 'dialog':
      return { ...s, dialog: a.dialog, planned: null, problem: '' };
    case 'confirm':
      return { ...s, confirming: a.participant };
    case 'draft':
      return { ...s, draft: a.text, draftStatus: a.status ?? '' };
    case 'notice':
      return { ...s, notices: addNotice(s.notices, a.notice) };
    case 'noticeGone':
      return { ...s, notices: s.notices.filter((n) => n.id !== a.id) };
    case 'language':
      return { ...s, language: a.language };
  }
}

// A notice with a known ID replaces that one.
function addNotice(notices: readonly Notice[], notice: Notice): readonly Notice[] {
  if (notices.some((n) => n.id === notice.id)) return notices.map((n) => (n.id === notice.id ? notice : n));
  const displaced = notices.length < noticesShown ? undefined : notices.find((n) => n.tone !== 'member') ?? (notice.tone === 'member' ? notices[0] : undefined);
  return [...notices.filter((n) => n !== displaced), notice];
}

const readBreakouts = (breakouts: BreakoutState | undefined) => (Array.isArray(breakouts?.rooms) ? breakouts : together);

// Captions and chat notices have no mark for plaintext, so none stays under a closed lock.
function withoutPlaintext(s: State): State {
  return { ...s, captions: s.captions.filter((c) => c.sealed), notices: s.notices.filter((n) => n.tone !== 'chat') };
}

// Also after a rejoin: then chat, panel and draft stay, everything of the old seat goes.
function joined(s: State, reply: JoinOK): State {
  const id = (source: Source) => reply.tracks.find((t) => t.source === source)?.track ?? '';
  const own = {
    microphone: { ...s.own.microphone, track: id('microphone') },
    camera: { ...s.own.camera, track: id('camera') },
    screen: { ...s.own.screen, track: id('screen') },
  };
  return {
    ...s, screen: 'meeting', busy: '', problem: '', lobby: '', link: 'open',
    room: reply.room, me: reply.participant, role: reply.role, people: readRoster(reply.roster), slots: [], droppedSlots: [], speaker: '', spoke: '', quality: {}, own,
    recording: reply.recording ?? notRecorded, ...noRecordingWarnings, canRecord: reply.canRecord ?? false, recordingSpaceLow: reply.recordingSpaceLow ?? false, hasWhiteboard: !!reply.limits?.whiteboardBytes, recordingBusy: false,
    door: reply.door ?? open, guard: reply.guard ?? null, knocks: reply.knocks ?? [], breakouts: readBreakouts(reply.breakouts), breakout: '',
    calls: [], reactions: [], captions: [], mine: [...s.mine, reply.participant],
    encryption: { ...initialEncryption, pin: s.encryption.pin, log: s.encryption.log, alarms: s.encryption.alarms, alarmCounts: s.encryption.alarmCounts },
  };
}

function event(s: State, e: ServerEvent): State {
  switch (e.type) {
    case 'joined':
      if (!isWellFormed(e.participant)) return s;
      return passed({ ...s, people: [...s.people.filter((p) => p.id !== e.participant.id), e.participant] }, e.resumed ? undefined : e.participant, true);
    case 'updated':
      if (!isWellFormed(e.participant)) return s;
      return { ...s, people: s.people.map((p) => (p.id === e.participant.id ? e.participant : p)) };
    case 'left':
      return {
        ...passed(s, e.resuming ? undefined : s.people.find((p) => p.id === e.participant), false),
        people: s.people.filter((p) => p.id !== e.participant),
        slots: s.slots.map((slot) => (slot.participant === e.participant ? { ...slot, track: '', participant: '' } : slot)),
        speaker: s.speaker === e.participant ? '' : s.speaker,
        spoke: s.spoke === e.participant ? '' : s.spoke,
        confirming: s.confirming === e.participant ? '' : s.confirming,
      };
    case 'trackAdded':
      if (typeof e.track?.id !== 'string') return s;
      return tracks(s, e.participant, (list) => [...list.filter((t) => t.id !== e.track.id), e.track]);
    case 'trackRemoved':
      return {
        ...tracks(s, e.participant, (list) => list.filter((t) => t.id !== e.track)),
        slots: s.slots.map((slot) => (slot.track === e.track ? { ...slot, track: '', participant: '' } : slot)),
      };
    case 'trackMuted':
      return tracks(s, e.participant, (list) => list.map((t) => (t.id === e.track ? { ...t, muted: e.muted } : t)));
    case 'trackLive':
      return tracks(s, e.participant, (list) => list.map((t) => (t.id === e.track ? { ...t, live: true } : t)));
    case 'slots':
      return { ...s, slots: e.slots };
    case 'quality': {
      const quality = { ...s.quality };
      for (const { track, grade } of e.tracks) {
        if (grade === 'good') delete quality[track];
        else quality[track] = grade;
      }
      return { ...s, quality };
    }
    case 'speaker':
      return { ...s, speaker: e.participant, spoke: e.participant === s.me ? s.spoke : e.participant || s.spoke };
    case 'recording':
      return { ...s, recording: e.recording, unrecorded: [], recorderLost: false };
    case 'unrecorded':
      return { ...s, unrecorded: e.tracks, recorderLost: e.connector ?? false };
    case 'guard':
      return { ...s, guard: e.guard };
    case 'door':
      return { ...s, door: e.door };
    case 'call':
      return { ...s, calls: updateCall(s.calls, e) };
    case 'knocked':
      return { ...s, knocks: [...s.knocks.filter((k) => k.knock !== e.knocker.knock), e.knocker] };
    case 'knockOver':
      return { ...s, knocks: s.knocks.filter((k) => k.knock !== e.knock) };
    case 'chat': {
      if (s.chat.some((line) => line.id === e.id)) return s;
      const { type: _, ...line } = e;
      const chat = merged(s.chat, [line]);
      if (s.panel === 'chat' || e.from === s.me) return { ...s, chat };
      return { ...s, chat, unread: s.unread + 1, unreadFrom: s.unreadFrom || e.id };
    }
    case 'chatEdited':
      return { ...s, chat: s.chat.map((line) => (line.id === e.id ? { ...line, text: e.text, edited: e.edited, sealed: e.sealed } : line)) };
    case 'chatDeleted': {
      const after = s.chat[s.chat.findIndex((line) => line.id === e.id) + 1]?.id ?? '';
      return {
        ...(s.editing === e.id ? unedited(s) : s), chat: s.chat.filter((line) => line.id !== e.id),
        unreadFrom: s.unreadFrom === e.id ? after : s.unreadFrom,
      };
    }
    case 'reaction': {
      const id = (s.reactions[s.reactions.length - 1]?.id ?? 0) + 1;
      return { ...s, reactions: [...s.reactions, { id, participant: e.participant, emoji: e.emoji }].slice(-reactionsShown) };
    }
    case 'breakouts':
      return { ...s, breakouts: readBreakouts(e.breakouts) };
    case 'moved': // the lines that are read there come with the history
      return {
        ...unedited(s), breakout: e.room, people: readRoster(e.roster), speaker: '', quality: {}, pinned: '', confirming: '', reactions: [], captions: [],
        chat: [], passages: [], unread: 0, unreadFrom: '',
      };
    case 'role':
      return { ...s, role: e.role, knocks: e.role === 'host' ? s.knocks : [], unrecorded: e.role === 'host' ? s.unrecorded : [], recorderLost: e.role === 'host' && s.recorderLost };
    case 'caption': {
      const { type: _, ...caption } = e;
      const same = (c: Caption) => c.from === e.from && c.passage === e.passage && c.language === e.language;
      const captions = s.captions.some(same) ? s.captions.map((c) => (same(c) ? caption : c)) : [...s.captions, caption].slice(-captionsShown);
      return { ...s, captions };
    }
    default: // the room acts on the others, and a newer server may have some that nobody here knows
      return s;
  }
}

// The line that was being edited is gone, and so is its text: as a draft, Enter would post it anew.
function unedited(s: State): State {
  return s.editing ? { ...s, editing: '', draft: '', draftStatus: '' } : s;
}

// Lines in the order of their ids, which the server has numbered; what is known already is replaced.
function merged(have: readonly ChatLine[], more: readonly ChatLine[]): readonly ChatLine[] {
  const lines = new Map([...have, ...more].map((line) => [line.id, line]));
  return [...lines.values()].sort((a, b) => lineNumber(a.id) - lineNumber(b.id)).slice(-chatKept);
}

const lineNumber = (id: string) => Number(id.slice(1));

function passed(s: State, p: Participant | undefined, came: boolean): State {
  if (!p || !isPerson(p)) return s;
  const passage = { id: p.id, name: p.name, came, at: Date.now() };
  return { ...s, passages: [...s.passages, passage].slice(-passagesKept) };
}

/** Who wants to speak, in the order in which they raised their hands. */
export function hands(s: State): readonly Participant[] {
  return s.people.filter((p) => p.hand).sort((a, b) => (a.hand ?? 0) - (b.hand ?? 0));
}

/** Chat and comings and goings, in the order in which they happened. */
export function timeline(s: State): readonly (ChatLine | Passage)[] {
  return [...s.chat, ...s.passages].sort((a, b) => a.at - b.at);
}

/** Whether somebody is not of one's own organisation: a guest, or under an account of another one. Guests, who have none, are told of nobody. */
export function isOutside(s: State, p: Participant): boolean {
  const own = findParticipant(s.people, s.me)?.domain;
  return !!own && isPerson(p) && p.domain !== own;
}

function tracks(s: State, participant: string, change: (list: Track[]) => Track[]): State {
  return { ...s, people: s.people.map((p) => (p.id === participant ? { ...p, tracks: change(p.tracks) } : p)) };
}

/** False for the roster entries of a broadcast and of a recorder. */
export const isPerson = (p: Participant): boolean => !p.broadcast && (!p.connector || p.connector === 'telephone');

/** The people in the node's roster. `participantRows` is the participant list. */
export function seats(s: State): readonly Participant[] {
  return s.people.filter(isPerson);
}

/** What is to be subscribed: every track of the others. */
export function wantedTracks(s: State): string[] {
  if (!isAllowed(s, 'subscribe')) return [];
  return s.people.filter((p) => p.id !== s.me).flatMap((p) => p.tracks.map((t) => t.id));
}

/** One picture on the stage. */
export interface Tile {
  key: string;
  participant: string;
  name: string;
  kind: 'person' | 'screen';
  self: boolean;
  host: boolean;
  connector?: ConnectorKind; // other than a telephone
  telephone?: boolean;
  mid: string; // slot that shows it, '' if none or own
  video: string; // track id of the picture, '' if there is none or it is muted
  muted: boolean; // no sound from this person
  speaking: boolean;
  spoke: boolean; // was the last of the others to speak
  pinned: boolean;
  spotlight: boolean; // a host wants everybody to see it
  hand: boolean;
  quality: Grade; // of the worst of what the tile stands for
  connected: boolean;
}

function worst(s: State, ...list: (Track | undefined)[]): Grade {
  const grades = list.map((track) => s.quality[track?.id ?? '']);
  return grades.find((g) => g === 'poor') ?? grades.find((g) => g === 'fair') ?? 'good';
}

/** Reports whether a tile may become the main view by itself. A connector without video has nothing to show. */
export const canBeMainView = (tile: Tile): boolean => !tile.self && (!tile.connector || tile.video !== '');

/**
 * The tiles that are shown large, beside or above the others: the pinned one, those
 * that a host has put into the light, all shared screens, or, where the person
 * wants it so, whoever spoke last.
 */
export function largeTiles(s: State, all: readonly Tile[]): Tile[] {
  const pinned = all.find((tile) => tile.pinned);
  if (pinned) return [pinned];
  const lit = all.filter((tile) => tile.spotlight);
  if (lit.length > 0) return lit;
  if (s.look.layout === 'tiles') return [];
  const screens = all.filter((tile) => tile.kind === 'screen');
  if (screens.length > 0 || s.look.layout === 'auto') return screens;
  const others = all.filter(canBeMainView);
  return others.filter((tile) => tile.spoke).concat(others).slice(0, 1);
}

/** Why a tile arrives badly: the way up or down of this browser's own link, or the other's. */
export type Blame = 'up' | 'down' | 'theirs';

export function blame(all: readonly Tile[], tile: Tile): Blame {
  if (tile.self) return 'up';
  const others = all.filter((other) => !other.self);
  return others.length > 1 && others.every((other) => other.quality !== 'good') ? 'down' : 'theirs';
}

/** The stage: shared screens of others first, then people in the order they came, oneself first. */
export function tiles(s: State): Tile[] {
  const slotOf = (track: string) => s.slots.find((slot) => slot.track === track)?.mid ?? '';
  const screens: Tile[] = [];
  const persons: Tile[] = [];
  for (const row of participantRows(s).filter(({ kind, presence }) => kind !== 'viewers' && presence !== 'elsewhere')) {
    const p: Participant = row.entry ?? { id: row.id, name: row.name, role: 'participant', tracks: [], connected: true };
    const self = p.id === s.me;
    const by = (source: Source) => p.tracks.find((t) => t.source === source);
    const camera = by('camera');
    const screen = by('screen');
    const microphone = by('microphone');
    // The node grades tracks that are withheld for lack of consent as lost.
    const withheld = self ? s.consent.pending.length > 0 : !!p.withheld;
    const base = {
      participant: p.id, name: row.name, self, host: p.role === 'host', connected: p.connected || self, hand: !!p.hand,
      ...(row.kind !== 'person' && !isPersonRow(row) && { connector: row.kind }), ...(row.kind === 'telephone' && { telephone: true }),
    };
    if (screen && !screen.muted && !self) {
      screens.push({
        ...base, key: `${p.id}/screen`, kind: 'screen', mid: slotOf(screen.id), video: screen.id, muted: false, speaking: false, spoke: false,
        pinned: s.pinned === `${p.id}/screen`, spotlight: false, quality: withheld ? 'good' : worst(s, screen),
      });
    }
    const picture = self ? s.own.camera.on && !s.own.camera.busy : camera !== undefined && !camera.muted;
    const muted = self ? !s.own.microphone.on || !!s.own.microphone.interrupted : (microphone?.muted ?? true);
    const tile: Tile = {
      ...base, key: p.id, kind: 'person', mid: picture && !self ? slotOf(camera?.id ?? '') : '',
      video: picture ? camera?.id || 'own' : '', muted, speaking: !muted && s.speaker === p.id, spoke: s.spoke === p.id,
      pinned: !self && s.pinned === p.id, spotlight: p.spotlight ?? false, quality: withheld ? 'good' : worst(s, microphone, camera),
    };
    if (self) persons.unshift(tile);
    else persons.push(tile);
  }
  return [...screens, ...persons];
}
