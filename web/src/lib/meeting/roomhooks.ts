// The events of a meeting that the user should hear of.

import { isPerson } from './state';
import type { OwnSource, State } from './state';
import type { RecordingEnd, Role, ServerEvent } from '../wire';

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

/** The hooks of a client that reads the state instead. */
export const untold: RoomHooks = {
  came() {}, went() {}, mutedByHost() {}, wrote() {}, back() {}, recordingOver() {}, raised() {}, role() {},
};

/** Calls the hook that an event concerns, if any. `before` is the state before the event. */
export function announceEvent(hooks: RoomHooks, e: ServerEvent, before: State): void {
  switch (e.type) {
    case 'joined':
      if (isPerson(e.participant) && !e.resumed && !e.moved) hooks.came(e.participant.name); // the others have an indicator
      break;
    case 'updated':
      if (e.participant.hand && e.participant.id !== before.me && !before.people.find((p) => p.id === e.participant.id)?.hand) hooks.raised(e.participant.name);
      break;
    case 'left': {
      const who = before.people.find((p) => p.id === e.participant);
      if (who && isPerson(who) && e.reason !== 'moved' && !e.resuming && !e.sentBack) hooks.went(who.name, e.reason === 'removed');
      break;
    }
    case 'breakoutMember': // `left` reports the client's own room
      if (e.removed && e.room !== before.breakout) hooks.went(e.member.name, true);
      break;
    case 'role':
      if (e.role === before.role) hooks.linksReset?.();
      else hooks.role(e.role);
      break;
    case 'chat':
      if (e.from !== before.me && before.panel !== 'chat') hooks.wrote(e.name, e.text);
      break;
    case 'recording': // its indicator shows the start
      if (!e.recording.active && (before.recording.active || e.recording.ended === 'failed')) hooks.recordingOver(e.recording.ended ?? '', !!e.starterRemoved);
      break;
  }
}
