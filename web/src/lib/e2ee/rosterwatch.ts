// Compares the key holders with the node's roster (docs/reference/e2ee-protocol.md#key-holders).

import type { Participant } from '../wire';
import type { GroupMember, Presence } from './status';

/** For how long in total the roster may fail to account for a key holder. */
const graceMs = 15_000;
/** A longer pause between two calls means that the page did not run. */
const stallMs = 2000;
/** The share that counts toward an alarm of the time in which events are queued or late. The node can cause both. */
const busyShare = 0.25;
/** After this much of its grace, the client checks whether the event that accounts for a key holder is only late. */
const overdueMs = 5000;

/** `late` means that the node owes a reply. */
type SignalingState = 'current' | 'late' | 'interrupted';

interface Account {
  departed: boolean; // from the meeting, not to a breakout room
  graceUsedMs: number;
  stalledMs?: number; // the part of the used grace that is due to the page itself, or to its signaling connection
}

/** A viewer link is a leaf without a session. */
const needsRosterEntry = ({ connector }: GroupMember) => connector?.kind !== 'viewers';

export class RosterWatch {
  private listed: ReadonlySet<string> = new Set();
  private readonly accounts = new Map<string, Account>(); // of every participant seen so far
  private readonly services = new Set<string>(); // ever listed as a connector or a broadcast
  private breakoutsOpen = false;
  private breakoutsSeenAt = -Infinity;
  private sendsNoCiphertext = false;
  private isBusy = false;
  private signaling: SignalingState = 'current';
  private chargedAt = 0;

  /** Call after each change of the roster or the breakout rooms. */
  update(roster: readonly Pick<Participant, 'id' | 'connector' | 'broadcast'>[], breakoutsOpen: boolean, now: number): void {
    this.chargeGrace(now);
    for (const p of roster) if (p.connector || p.broadcast) this.services.add(p.id);
    this.listed = new Set(roster.filter((p) => !p.broadcast).map((p) => p.id));
    for (const id of this.listed) this.accounts.set(id, { departed: false, graceUsedMs: this.accounts.get(id)?.graceUsedMs ?? 0 });
    this.breakoutsOpen = breakoutsOpen;
  }

  /** Call when a participant has left the meeting. */
  noteDeparture(participant: string, now: number): void {
    this.chargeGrace(now);
    const account = this.accounts.get(participant);
    if (account) account.departed = true;
  }

  /** Call when this client has moved to another room, which precedes the list of the breakout rooms. */
  noteMove(now: number): void {
    this.breakoutsSeenAt = now;
  }

  /**
   * The grace does not run while the client sends no ciphertext: under the policy off, no commit removes
   * those who leave, and a client that waits for a Welcome sees no commit.
   */
  noteSendMode(sendsNoCiphertext: boolean, now: number): void {
    this.chargeGrace(now);
    this.sendsNoCiphertext = sendsNoCiphertext;
  }

  /** Call when the client begins or ends work on the group, behind which a removal may wait. */
  noteBusy(isBusy: boolean, now: number): void {
    this.chargeGrace(now);
    this.isBusy = isBusy;
  }

  /** Call regularly. An interruption postpones the alarm by its whole length, because the user sees it. */
  noteSignaling(signaling: SignalingState, now: number): void {
    this.chargeGrace(now);
    this.signaling = signaling;
  }

  /** Reports whether a member's absence is on its way to an alarm. */
  isOverdue(member: GroupMember): boolean {
    const account = this.accounts.get(member.participant);
    return !!account && !this.listed.has(member.participant) && this.isCharged(account) && account.graceUsedMs > overdueMs && this.isExcused(member);
  }

  /** Says where the node places a member or an applicant. `unlisted` contradicts the tree. */
  locate(member: GroupMember, now: number): Presence {
    const { participant, connector } = member;
    if (!needsRosterEntry(member)) return 'here';
    if (!connector && this.services.has(participant)) return 'unlisted';
    if (this.listed.has(participant)) return 'here';
    this.chargeGrace(now);
    if (!this.accounts.has(participant)) { // only a breakout room explains a participant that was never listed
      this.accounts.set(participant, { departed: false, graceUsedMs: now - this.breakoutsSeenAt <= graceMs ? 0 : Infinity });
    }
    const { departed, graceUsedMs } = this.accounts.get(participant)!;
    if (graceUsedMs > graceMs) return 'unlisted';
    return departed ? 'leaving' : 'elsewhere';
  }

  /** Reports whether an `unlisted` member would be `leaving` had the page and its signaling kept up, so that its removal may be queued. */
  isExcused({ participant, connector }: GroupMember): boolean {
    const account = this.accounts.get(participant);
    if (!account || (!connector && this.services.has(participant))) return false;
    return account.graceUsedMs - (account.stalledMs ?? 0) <= graceMs;
  }

  private isCharged({ departed }: Account): boolean {
    return !this.sendsNoCiphertext && (departed || !this.breakoutsOpen);
  }

  // Open breakout rooms only stop the clock. The grace returns as slowly as it is used, and only in the roster.
  private chargeGrace(now: number): void {
    const elapsed = now - this.chargedAt;
    if (this.breakoutsOpen) this.breakoutsSeenAt = now;
    if (elapsed <= 0) return;
    this.chargedAt = now;
    const share = this.signaling === 'interrupted' ? 0 : this.isBusy || this.signaling === 'late' ? busyShare : 1;
    for (const [id, account] of this.accounts) {
      if (this.listed.has(id)) account.graceUsedMs = Math.max(0, Math.min(account.graceUsedMs, graceMs) - elapsed);
      else if (this.isCharged(account)) {
        account.graceUsedMs += elapsed;
        account.stalledMs = (account.stalledMs ?? 0) + elapsed - Math.min(elapsed, stallMs) * share;
      } else if (this.breakoutsOpen && !account.departed && account.graceUsedMs > graceMs && account.graceUsedMs - (account.stalledMs ?? 0) <= graceMs) {
        // The breakout rooms came late. With its clock stopped, the member would stay excused, and nothing would be sent.
        account.stalledMs = (account.stalledMs ?? 0) - (account.graceUsedMs - graceMs);
        account.graceUsedMs = graceMs;
      }
    }
  }
}
