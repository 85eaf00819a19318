// Turns the frame worker's reports into alarms. Single bad frames are only dropped and counted:
// an alarm needs a pattern that packet loss, a change of keys, a rebound slot or late signaling
// does not produce.

import type { State } from '../meeting/state';
import { isSameOrigin } from './frames';
import type { Origin, SlotReport } from './frames';
import type { AlarmKind } from './status';

const windowReports = 10; // about one a second
const forgedInWindow = 3;
const replayedInWindow = 10;
const swappedReports = 3;
/**
 * The signaling checks that a suspicion must outlast. The first flushes the reports that a stalled page
 * has queued. The second follows a fresh report, and the third the node's delay of an audio `slots` event.
 */
const checksBeforeAlarm = 3;
const droppedReports = 2; // sooner than a tile notices that its video has stalled
const undecryptableReports = 30; // longer than it takes to notice a dead signaling connection

/** What the node says that a slot plays. */
export interface SlotOwner extends Origin { readonly connected: boolean }

/** Finds the owners by the track, as the tiles and the audio elements do. A hostile node may give a slot several. */
export function listSlotOwners({ slots, people }: Pick<State, 'slots' | 'people'>): (SlotOwner & { readonly mid: string })[] {
  const bound = new Set(slots.map((slot) => slot.track));
  return people.flatMap(({ id: participant, tracks, connected }) => tracks.filter(({ id }) => bound.has(id))
    .flatMap(({ id, source }) => slots.filter((slot) => slot.track === id).map(({ mid }) => ({ mid, participant, source, connected }))));
}

interface Observation { readonly report: SlotReport; readonly owner: SlotOwner }

export class FrameWatch {
  /** After `observe`: late signaling may still explain a suspicion. */
  needsSignalingCheck = false;
  private history: Observation[][] = []; // the newest last
  private undecryptable: SlotOwner[] = []; // that have raised the alarm
  private suspicions = new Map<string, number>(); // the count of checks when each arose

  /**
   * Returns the alarms that are due, each with the participant that the node names for the slot.
   * `checks` counts the completed signaling checks.
   */
  observe(reports: readonly SlotReport[], ownersOf: (mid: string) => SlotOwner[], checks: number): { kind: AlarmKind; participant: string }[] {
    const earlier = this.suspicions;
    this.suspicions = new Map();
    this.needsSignalingCheck = false;
    const now = reports.flatMap((report) => ownersOf(report.mid).map((owner) => ({ report, owner })));
    this.history = [...this.history, now].slice(-undecryptableReports);
    return now.flatMap((latest) => {
      const { participant } = latest.owner;
      const past = this.history.map((slots) => slots.find((o) => o.report.mid === latest.report.mid && isSameOrigin(o.owner, latest.owner)));
      const total = (count: 'forged' | 'replayed') => past.slice(-windowReports).reduce((sum, o) => sum + (o?.report[count] ?? 0), 0);
      const lasts = (n: number, holds: (o: Observation) => boolean) => past.length >= n && past.slice(-n).every((o) => o !== undefined && holds(o));
      const isConfirmed = (kind: AlarmKind, n: number, holds: (o: Observation) => boolean) => {
        if (!lasts(n, holds)) return false;
        const key = JSON.stringify([kind, latest.report.mid, participant, latest.owner.source]);
        const since = earlier.get(key) ?? checks;
        this.suspicions.set(key, since);
        this.needsSignalingCheck ||= checks - since < checksBeforeAlarm;
        return checks - since >= checksBeforeAlarm;
      };
      const fails = isConfirmed('undecryptable', undecryptableReports, ({ report, owner }) => owner.connected && report.undecryptable > 0 && report.decrypted + report.plaintext === 0);
      if (fails && !this.undecryptable.some((owner) => isSameOrigin(owner, latest.owner))) this.undecryptable.push(latest.owner);
      const due: [AlarmKind, boolean][] = [
        ['tampered', latest.report.forged > 0 && total('forged') >= forgedInWindow],
        ['replayed', latest.report.replayed > 0 && total('replayed') >= replayedInWindow],
        ['swapped', isConfirmed('swapped', swappedReports, isSwapped)],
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
    this.undecryptable = before.filter((owner) => !this.history.at(-1)?.some((o) => isSameOrigin(o.owner, owner) && o.report.decrypted > 0));
    return before.map((owner) => owner.participant).filter((id) => !this.undecryptable.some((owner) => owner.participant === id));
  }
}

const isDropped = ({ report }: Observation) => report.undecryptable + report.forged > 0 && report.decrypted + report.plaintext === 0;

function isSwapped({ report: { origin }, owner }: Observation): boolean {
  return origin !== null && !isSameOrigin(origin, owner);
}
