import type { BreakoutMember, BreakoutMemberChangedEvent, BreakoutState } from '../wire.js';
export interface BreakoutLoss {
    /** The user was in a breakout room, and the new session stays in the main room. */
    readonly isDisplaced: boolean;
    /** The user is a host, and the rooms have closed. */
    readonly haveRoomsClosed: boolean;
}
interface Placement {
    readonly role: string;
    readonly breakout: string;
    readonly breakouts: BreakoutState;
}
/** Compares the states before and after a join. The server moves a client that has an assignment back to its room. */
export declare function findBreakoutLoss(before: Placement, { role, breakouts }: Placement): BreakoutLoss | undefined;
/** `room` is the name of the breakout room, or '' for the main room. */
export interface MemberElsewhere extends BreakoutMember {
    readonly room: string;
}
export declare function applyMemberChange(state: BreakoutState, { room, member, left }: BreakoutMemberChangedEvent): BreakoutState;
/** Empty unless the user is a host. */
export declare function listMembersElsewhere({ breakouts: { rooms, main }, breakout, me }: {
    breakouts: BreakoutState;
    breakout: string;
    me: string;
}): MemberElsewhere[];
export {};
