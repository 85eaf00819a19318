// What a Room lends to each of its connections.

import type { SendConsent } from '../e2ee/sendconsent';
import type { Store } from '../store';
import type { ServerEvent } from '../wire';
import type { AudioSinks } from './audio';
import type { Publishing } from './publishing';
import type { Outcome } from './retrypolicy';
import type { RoomHooks } from './roomhooks';
import type { RoomOptions } from './roomoptions';
import type { Action, State } from './state';
import type { RecordingKey } from './vacancy';
import type { Shown } from './views';

/** What outlasts a connection. */
export interface Continuity {
  recordingKey: RecordingKey | null;
  /** The sizes of the tiles, by their keys. */
  sizes: ReadonlyMap<string, Shown>;
  joinsWithoutMedia: number;
  readonly counts: { offers: number; resumes: number; rejoins: number };
}

export interface ConnectionContext {
  readonly store: Store<State, Action>;
  readonly publishing: Publishing;
  readonly sinks: AudioSinks;
  readonly options: RoomOptions;
  readonly hooks: RoomHooks;
  readonly sendConsent: SendConsent;
  readonly continuity: Continuity;
  readonly eventListeners: ReadonlySet<(e: ServerEvent) => void>;
  /** `room` is the node's name for the room, which a join reports. */
  keepPass(pass: string, room?: string): void;
  rejoin(delayMs: number, isRestarting?: boolean): void;
  end(outcome: Outcome): void;
}
