// Keeps members of other installations on a call's card. They are guests in the meeting, in a tab
// that cannot reach their own installation, so the members who see them there report for them.

import type { State } from '../../../lib/meeting/state';
import type { Call } from './call';

/** The time to rejoin after a reload, which looks like leaving. */
const rejoinMs = 10_000;

export class ForeignMembers {
  private readonly call: Call;
  /** By account. A member that has disappeared has the timer that reports it. */
  private readonly seen = new Map<string, ReturnType<typeof setTimeout> | undefined>();

  constructor(call: Call) {
    this.call = call;
  }

  /** Takes each state of the meeting. */
  update({ people, breakouts, link }: State): void {
    const mayBeHidden = breakouts.rooms.length > 0 || link !== 'open';
    const users = new Set(people.map((p) => p.callMember));
    for (const { account } of this.call.state?.parties ?? []) {
      const [isKnown, departure] = [this.seen.has(account), this.seen.get(account)];
      if (users.has(account.split('@')[0]!) || (isKnown && mayBeHidden)) {
        clearTimeout(departure);
        this.seen.set(account, undefined);
        if (!isKnown) this.report('renew', account);
      } else if (isKnown && !departure) {
        this.seen.set(account, setTimeout(() => {
          this.seen.delete(account);
          this.report('leave', account);
        }, rejoinMs));
      }
    }
  }

  renew(): void {
    for (const account of this.seen.keys()) this.report('renew', account);
  }

  /** Reports the pending departures, before the user leaves. */
  finish(): void {
    for (const [account, departure] of this.seen) {
      clearTimeout(departure);
      if (departure) this.report('leave', account);
    }
    this.seen.clear();
  }

  private report(action: 'renew' | 'leave', account: string): void {
    this.call.change(action, { account }).catch(() => undefined); // the lease expires
  }
}
