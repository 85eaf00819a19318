// Checks the members of the MLS group against the participant list that the user sees.

/** How long a participant that has left the list may still have a leaf. */
const removalGraceMs = 15_000;

export class RosterWatch {
  private present: ReadonlySet<string> = new Set();
  private readonly leftAt = new Map<string, number>();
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

  /**
   * Reports whether a participant is accounted for. While there are breakout rooms the list has
   * only one of them, so every participant is; the user sees them in the list of key holders.
   */
  knows(participant: string, now: number): boolean {
    if (this.breakoutsOpen || this.present.has(participant)) return true;
    return now - Math.max(this.breakoutsClosedAt, this.leftAt.get(participant) ?? -Infinity) <= removalGraceMs;
  }
}
