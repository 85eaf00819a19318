// Turns the frame worker's reports into alarms. Single bad frames are only dropped and counted:
// an alarm needs a pattern that packet loss, a change of keys or a rebound slot does not produce.

import type { Source } from '../wire';
import type { SlotReport } from './frames';
import type { AlarmKind } from './status';

const windowReports = 10; // about one a second
const forgedInWindow = 3;
const replayedInWindow = 10;
const swappedReports = 3;
const droppedReports = 2; // sooner than a tile notices that its video has stalled
const undecryptableReports = 30; // longer than it takes to notice a dead signaling connection

/** What the node says that a slot plays. */
export interface SlotOwner { readonly participant: string; readonly source: Source; readonly connected: boolean }

interface Observation { readonly report: SlotReport; readonly owner: SlotOwner }

export class FrameWatch {
  private history: Observation[][] = []; // the newest last
  private undecryptable: SlotOwner[] = []; // that have raised the alarm

  /** Returns the alarms that are due, each with the participant that the node names for the slot. */
  observe(reports: readonly SlotReport[], ownersOf: (mid: string) => SlotOwner[]): { kind: AlarmKind; participant: string }[] {
    const now = reports.flatMap((report) => ownersOf(report.mid).map((owner) => ({ report, owner })));
    this.history = [...this.history, now].slice(-undecryptableReports);
    return now.flatMap((latest) => {
      const { participant } = latest.owner;
      const past = this.history.map((slots) => slots.find((o) => o.report.mid === latest.report.mid && isSame(o.owner, latest.owner)));
      const total = (count: 'forged' | 'replayed') => past.slice(-windowReports).reduce((sum, o) => sum + (o?.report[count] ?? 0), 0);
      const lasts = (n: number, holds: (o: Observation) => boolean) => past.length >= n && past.slice(-n).every((o) => o !== undefined && holds(o));
      const fails = lasts(undecryptableReports, ({ report, owner }) => owner.connected && report.undecryptable > 0 && report.decrypted + report.plaintext === 0);
      if (fails && !this.undecryptable.some((owner) => isSame(owner, latest.owner))) this.undecryptable.push(latest.owner);
      const due: [AlarmKind, boolean][] = [
        ['tampered', latest.report.forged > 0 && total('forged') >= forgedInWindow],
        ['replayed', latest.report.replayed > 0 && total('replayed') >= replayedInWindow],
        ['swapped', lasts(swappedReports, (o) => isSwapped(o) && o.report.origin?.participant === latest.report.origin?.participant)],
        ['undecryptable', fails],
      ];
      return due.filter(([, is]) => is).map(([kind]) => ({ kind, participant }));
    });
  }

  /** Returns the mids of the slots that receive frames, of which none can be decrypted. Call it after `observe`. */
  listDroppedSlots(): string[] {
    const [first = [], ...later] = this.history.slice(-droppedReports).map((slots) => slots.filter(isDropped).map((o) => o.report.mid));
    return first.filter((mid) => later.length > 0 && later.every((mids) => mids.includes(mid)));
  }

  /** Returns, once, the participants whose undecryptable sources all decrypt again. Call it after `observe`. */
  takeRecovered(): string[] {
    const before = this.undecryptable;
    this.undecryptable = before.filter((owner) => !this.history.at(-1)?.some((o) => isSame(o.owner, owner) && o.report.decrypted > 0));
    return before.map((owner) => owner.participant).filter((id) => !this.undecryptable.some((owner) => owner.participant === id));
  }
}

const isSame = (a: Omit<SlotOwner, 'connected'>, b: SlotOwner) => a.participant === b.participant && a.source === b.source;

const isDropped = ({ report }: Observation) => report.undecryptable + report.forged > 0 && report.decrypted + report.plaintext === 0;

function isSwapped({ report: { origin }, owner }: Observation): boolean {
  return origin !== null && !isSame(origin, owner);
}
