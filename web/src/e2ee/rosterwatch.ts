// Checks the members of the MLS group against the participant list that the user sees.

import type { GroupMember } from './status';

/** How long a participant that has left the list may still have a leaf. */
const removalGraceMs = 15_000;

export class RosterWatch {
  private present: ReadonlySet<string> = new Set();
  private readonly leftAt = new Map<string, number>();
  private readonly departedAt = new Map<string, number>(); // from the meeting, not to a breakout room
  private readonly services = new Set<string>(); // ever listed as a connector or a broadcast
  private breakoutsOpen = false;
  private breakoutsClosedAt = -Infinity;

  /** Call after each change of the participant list or the breakout rooms. */
  update(participants: readonly string[], breakoutsOpen: boolean, now: number): void {
    const present = new Set(participants);
    for (const id of this.present) if (!present.has(id)) this.leftAt.set(id, now);
    for (const [id, at] of this.leftAt) if (now - at > removalGraceMs) this.leftAt.delete(id);
    if (this.breakoutsOpen && !breakoutsOpen) this.breakoutsClosedAt = now;
    this.present = present;
    this.breakoutsOpen = breakoutsOpen;
  }

  /** Call when a participant has left the meeting. Participant IDs are not used again. */
  noteDeparture(participant: string, now: number): void {
    if (!this.departedAt.has(participant)) this.departedAt.set(participant, now);
  }

  /** Call for each entry of the list that is a connector or a broadcast. */
  noteService(participant: string): void {
    this.services.add(participant);
  }

  /**
   * Reports whether a member may hold the keys. The entry of a service is not announced, so it never
   * accounts for an ordinary member: the node could otherwise list one for an instant, unnoticed.
   */
  accountsFor({ participant, connector }: GroupMember, now: number): boolean {
    return (connector !== undefined || !this.services.has(participant)) && this.knows(participant, now);
  }

  /** Reports whether the user sees, or has just seen, a participant in the list. */
  wasListed(participant: string): boolean {
    return this.present.has(participant) || this.leftAt.has(participant);
  }

  /**
   * Reports whether a participant is accounted for. While there are breakout rooms the list has
   * only one of them, so every participant is that has not left; the user is told of each that gets
   * the keys.
   */
  knows(participant: string, now: number): boolean {
    if (this.present.has(participant)) return true;
    const departedAt = this.departedAt.get(participant);
    if (departedAt !== undefined) return now - departedAt <= removalGraceMs;
    if (this.breakoutsOpen) return true;
    return now - Math.max(this.breakoutsClosedAt, this.leftAt.get(participant) ?? -Infinity) <= removalGraceMs;
  }
}
