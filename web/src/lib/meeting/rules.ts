// What the hosts' rules leave of a participant's permissions. The node enforces them; the client reads
// them so that it can say why a control does nothing.

import type { Participant, Rules } from '../wire';
import { isAllowed } from './permissions';
import { findParticipant } from './rows';
import type { State } from './state';

export type Ability = Exclude<keyof Rules, 'joinMuted'>;

type RuleState = Pick<State, 'application' | 'rules' | 'people' | 'me'>;

/** Reports whether the rules forbid something to a participant. Its own rules replace the room's, which do not bind hosts. */
export function isForbiddenTo(p: Participant | undefined, room: Rules, what: Ability): boolean {
  return !(p?.rules?.[what] ?? (p?.role === 'host' || (room[what] ?? true)));
}

/** Reports whether a host has forbidden something to the local participant. */
export function isForbidden({ rules, people, me }: RuleState, what: Ability): boolean {
  return isForbiddenTo(findParticipant(people, me), rules, what);
}

/** Reports whether both the token and the rules allow something. */
export function isPermitted(state: RuleState, what: Ability): boolean {
  return isAllowed(state, what) && !isForbidden(state, what);
}
