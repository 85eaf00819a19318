// What a host knows about the participants in the other rooms of a meeting, and what a rejoin does to the rooms.

import type { BreakoutMember, BreakoutMemberChangedEvent, BreakoutState } from '../wire';

export interface BreakoutLoss {
  /** The user was in a breakout room, and the new session stays in the main room. */
  readonly isDisplaced: boolean;
  /** The user is a host, and the rooms have closed. */
  readonly haveRoomsClosed: boolean;
}

interface Placement { readonly role: string; readonly breakout: string; readonly breakouts: BreakoutState }

/** Compares the states before and after a join. The server moves a client that has an assignment back to its room. */
export function findBreakoutLoss(before: Placement, { role, breakouts }: Placement): BreakoutLoss | undefined {
  const isDisplaced = before.breakout !== '' && !breakouts.assigned;
  const haveRoomsClosed = role === 'host' && before.breakouts.rooms.length > 0 && breakouts.rooms.length === 0;
  return isDisplaced || haveRoomsClosed ? { isDisplaced, haveRoomsClosed } : undefined;
}

/** `room` is the name of the breakout room, or '' for the main room. */
export interface MemberElsewhere extends BreakoutMember { readonly room: string }

const readMembers = (members: BreakoutMember[] | undefined): BreakoutMember[] =>
  (Array.isArray(members) ? members.filter((m) => typeof m?.participant === 'string' && typeof m.name === 'string') : []);

export function applyMemberChange(state: BreakoutState, { room, member, left }: BreakoutMemberChangedEvent): BreakoutState {
  const update = (id: string, members: BreakoutMember[] | undefined): BreakoutMember[] => {
    const known = readMembers(members);
    const index = known.findIndex(({ participant }) => participant === member?.participant);
    const others = known.filter((_, i) => i !== index);
    if (id === room && !left) others.splice(index < 0 ? others.length : index, 0, member);
    return others;
  };
  return { ...state, main: update('', state.main), rooms: state.rooms.map((other) => ({ ...other, members: update(other.id, other.members) })) };
}

/** Empty unless the user is a host. */
export function listMembersElsewhere({ breakouts: { rooms, main }, breakout, me }: { breakouts: BreakoutState; breakout: string; me: string }): MemberElsewhere[] {
  return [{ id: '', name: '', members: main }, ...rooms].filter(({ id }) => id !== breakout)
    .flatMap(({ name, members }) => readMembers(members).filter(({ participant }) => participant !== me).map((member) => ({ ...member, room: name })));
}
