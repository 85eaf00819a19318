// window.sotto: the page as tests and the browser console see it. Reading it
// changes nothing; the methods are the ones that the buttons call. It gives
// nothing that the page's own script could not reach.

import type { App } from './app';
import type { Language } from '../ui/i18n';
import type { State } from '../lib/meeting/state';
import { traced } from '../lib/trace';
import type { Watching } from './meeting/broadcast/watching';
import type { EncryptionPolicy } from '../lib/wire';

export function testHandle(app: App) {
  const { store, media, room } = app;
  return Object.freeze({
    /** The state of the page: see state.ts. */
    get state() { return store.get(); },
    /** The RTCPeerConnection of the stay, or null. */
    get pc() { return room.peer?.pc ?? null; },
    /** Everybody in the meeting, oneself included. */
    get roster() { return store.get().people; },
    /** Own captured tracks by source. */
    get own() {
      return Object.fromEntries((['microphone', 'camera', 'screen', 'screen-audio'] as const).map((s) => [s, media.track(s)]));
    },
    /** What plays in each slot: mid → { track, participant, source, receiver }. Free slots are left out. */
    get slots() {
      const { slots, people } = store.get();
      return Object.fromEntries(slots.filter((s) => s.track).map((s) => [s.mid, {
        track: s.track,
        participant: s.participant,
        source: people.find((p) => p.id === s.participant)?.tracks.find((t) => t.id === s.track)?.source ?? '',
        receiver: room.peer?.receiver(s.mid) ?? null,
      }]));
    },
    /** The last things that happened, one a line. */
    get log() { return traced(); },
    /** Counts of offers, resumes and rejoins. */
    get stats() { return room.stats; },

    goTo: (link: string) => app.meetings.goTo(link),
    schedule: (...what: Parameters<App['meetings']['schedule']>) => app.meetings.schedule(...what).then((plan) => plan && app.store.dispatch({ type: 'planned', plan })),
    newMeeting: (ownerToken?: string) => app.meetings.start(ownerToken),
    setName: (name: string) => app.setName(name),
    join: () => app.entrance.join(),
    leave: () => app.leave(),
    microphone: (on: boolean) => app.set('microphone', on),
    camera: (on: boolean) => app.set('camera', on),
    screen: (on: boolean) => app.set('screen', on),
    chat: (text: string) => app.requests.sendChat(text),
    mute: (participant: string, track?: string) => app.requests.muteOther(participant, track),
    moderate: (...what: Parameters<App['requests']['moderate']>) => app.requests.moderate(...what),
    openBreakouts: (...what: Parameters<App['requests']['openBreakouts']>) => app.requests.openBreakouts(...what),
    closeBreakouts: (seconds?: number) => app.requests.closeBreakouts(seconds),
    move: (room: string, participant?: string) => app.requests.move(room, participant),
    announce: (text: string) => app.requests.announce(text),
    raiseHand: (raised: boolean) => app.requests.raiseHand(raised),
    react: (emoji: string) => app.requests.react(emoji),
    rename: (name: string) => app.requests.rename(name),
    editLine: (line: string) => app.requests.editLine(line),
    deleteLine: (line: string) => app.requests.deleteLine(line),
    captions: (language: string) => app.requests.captions(language),
    admit: (...knocks: string[]) => app.requests.admit(...knocks),
    turnAway: (...knocks: string[]) => app.requests.turnAway(...knocks),
    setDoor: (door: { lobby?: boolean; locked?: boolean }) => app.requests.setDoor(door),
    /** Hosts only. */
    setEncryption: (policy: EncryptionPolicy, zeroTrust = false) => room.ask('encryption', { policy, zeroTrust }),
    /** Sends any request of the signaling protocol. */
    ask: ((type, fields) => room.ask(type, fields)) as App['room']['ask'],
    stopWaiting: () => app.entrance.stopWaiting(),
    remove: (participant: string) => app.requests.remove(participant),
    /** Who is signed in, what one can do with an account, and the client of the key service. */
    account: app.account,
    chooseDevice: (kind: 'microphone' | 'camera' | 'speaker', id: string) => app.chooseDevice(kind, id),
    blur: (on: boolean) => app.effects.setBackground(on ? 'blur' : ''),
    /** Keeps a tile large, or no more: a participant's id, with "/screen" behind it for a shared screen. */
    pin: (key: string) => app.pin(key),
    panel: (panel: '' | 'people' | 'chat') => app.panel(panel),
    dialog: (dialog: State['dialog']) => app.dialog(dialog),
    /** How the stage is laid out: { layout, self, corner }, or some of it. */
    look: (set: Partial<State['look']>) => app.look(set),
    language: (language: Language) => app.setLanguage(language),
    soundOn: () => app.soundOn(),

    /** Ends the socket as a broken network would. */
    dropSocket: () => room.dropSocket(),
    /** Asks for an ICE restart. */
    restart: () => room.restart(),
    /** What a change of network triggers. */
    networkChanged: () => app.networkChanged(),
  });
}

export type TestHandle = ReturnType<typeof testHandle>;

/** The same for the page of a broadcast. */
export function watchHandle(app: Watching) {
  return Object.freeze({
    /** The state of the page: see watching.ts. */
    get state() { return app.state; },
    /** The RTCPeerConnection of the session, or null. */
    get pc() { return app.pc; },
    /** The last things that happened, one a line. */
    get log() { return traced(); },
    soundOn: () => app.soundOn(),
    toggleSound: () => app.toggleSound(),
    language: (language: Language) => app.setLanguage(language),
    /** Asks for an ICE restart. */
    restart: () => app.restart(),
    /** What a change of network triggers. */
    networkChanged: () => app.networkChanged(),
  });
}

export type WatchHandle = ReturnType<typeof watchHandle>;
