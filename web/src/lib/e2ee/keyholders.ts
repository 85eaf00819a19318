// The members that hold a key with which this client sends, or may yet send
// (docs/reference/e2ee-protocol.md#key-holders). Only MLS changes this set.

import { isTelephone } from './status';
import type { GroupMember, MembershipChange } from './status';

type Members = Map<string, GroupMember>; // by participant

export class KeyHolders {
  private epochs: { readonly number: number; readonly members: Members }[] = []; // the oldest first
  private beforeOff: ReadonlySet<string> = new Set(); // the participants listed when encryption was last on

  /** Call before any key of the epoch is used. Returns the members that it adds and removes. */
  enter(number: number, members: Iterable<GroupMember>): { added: GroupMember[]; removed: GroupMember[] } {
    const before: Members = this.epochs.at(-1)?.members ?? new Map();
    const after: Members = new Map([...members].map((member) => [member.participant, member]));
    this.epochs.push({ number, members: after });
    return { added: listMissing(after, before), removed: listMissing(before, after) };
  }

  /**
   * Call before a Welcome is sent. It comes with the chat key of the newest epoch, which its receivers
   * hold even if the node never accepts the commit. Returns those that are new.
   */
  invite(members: readonly GroupMember[]): GroupMember[] {
    const newest = this.epochs.at(-1)?.members;
    if (!newest) return [];
    const added = members.filter((member) => !newest.has(member.participant));
    for (const member of added) newest.set(member.participant, member);
    return added;
  }

  /** Forgets the epochs that the client no longer sends with. Chat uses the newest one. */
  dropBefore(number: number): void {
    this.epochs = this.epochs.filter((epoch, i) => epoch.number >= number || i === this.epochs.length - 1);
  }

  list(): GroupMember[] {
    return [...new Map(this.epochs.flatMap(({ members }) => [...members])).values()];
  }

  /**
   * The key holders to show. Under the policy off there are none, because no commit removes those who
   * leave, unless one is added meanwhile: it gets the keys of the earlier chat.
   */
  listShown(isOff: boolean): GroupMember[] {
    const holders = this.list();
    if (isOff && holders.every(({ participant }) => this.beforeOff.has(participant))) return [];
    this.beforeOff = new Set(isOff ? [] : holders.map(({ participant }) => participant));
    return holders;
  }
}

const listMissing = (from: Members, other: Members) => [...from.values()].filter((member) => !other.has(member.participant));

/** The entry for the log of membership changes. */
export function describeChange(kind: 'added' | 'removed', member: GroupMember, unlisted = false): MembershipChange {
  const service = member.connector && !isTelephone(member) && { connector: true, connectorKind: member.connector.kind };
  return { at: Date.now(), kind, name: member.name, ...(unlisted && { unlisted }), ...service };
}
