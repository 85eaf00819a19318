import type { IdentityProvider } from '../e2ee/identities';
import type { SessionHooks } from '../e2ee/session';
import type { Entry } from './entry';
import type { State } from './state';

/** How a Room joins. Only the SDK sets the optional members. */
export interface RoomOptions extends Entry {
  readonly identity: IdentityProvider;
  readonly asksConsent: boolean;
  /** Requests data channels. */
  readonly data?: boolean;
  /** Returns the IDs of the tracks to subscribe to. The caller unsubscribes from those that it drops. */
  readonly selectTracks?: (state: State) => string[];
  /** Reports whether selectTracks will select every track, also a future one. */
  readonly wantsAllTracks?: () => boolean;
  /** Called for each encrypted session. */
  observeEpochs?(): SessionHooks['entered'];
}
