// What a host knows about the participants in the other rooms of a meeting.

import type { BreakoutMember, BreakoutMemberChangedEvent, BreakoutState } from '../wire';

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
