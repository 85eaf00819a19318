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
const unansweredMemoryReports = 60; // without a suspect slot, after which unanswered checks are forgotten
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

/** A slot that has carried another sender than its owner. `since` is the count of checks when it became suspect. */
interface Mismatch { readonly mid: string; readonly owner: SlotOwner; reports: number; quietReports: number; since?: number }

export class FrameWatch {
  /** After `observe`: late signaling may still explain a suspicion. */
  needsSignalingCheck = false;
  private history: Observation[][] = []; // the newest last
  private undecryptable: SlotOwner[] = []; // that have raised the alarm
  private suspicions = new Map<string, number>(); // of undecryptable slots: the count of checks when each arose
  private mismatches: Mismatch[] = [];
  private reportsSinceSuspect = Infinity;
  private unansweredSeen = 0;
  private unansweredWhileSuspect = 0; // of all slots, so that rebinding one does not reset it

  /**
   * Returns the alarms that are due, each with the participant that the node names for the slot.
   * `checks` counts the completed signaling checks, and `unanswered` those of them that got no reply.
   */
  observe(reports: readonly SlotReport[], ownersOf: (mid: string) => SlotOwner[], checks: number, unanswered = 0): { kind: AlarmKind; participant: string }[] {
    const earlier = this.suspicions;
    this.suspicions = new Map();
    this.needsSignalingCheck = false;
    const now = reports.flatMap((report) => ownersOf(report.mid).map((owner) => ({ report, owner })));
    this.history = [...this.history, now].slice(-undecryptableReports);
    this.ageMismatches(ownersOf, unanswered, reports.length > 0);
    return now.flatMap((latest) => {
      const { participant } = latest.owner;
      const past = this.history.map((slots) => slots.find((o) => o.report.mid === latest.report.mid && isSameOrigin(o.owner, latest.owner)));
      const total = (count: 'forged' | 'replayed') => past.slice(-windowReports).reduce((sum, o) => sum + (o?.report[count] ?? 0), 0);
      const key = JSON.stringify([latest.report.mid, participant, latest.owner.source]);
      const since = earlier.get(key) ?? checks;
      const isSuspect = past.length === undecryptableReports && past.every((o) => o && isUndecryptable(o));
      if (isSuspect) this.suspicions.set(key, since);
      const fails = isSuspect && this.confirmSuspicion(checks - since);
      if (fails && !this.undecryptable.some((owner) => isSameOrigin(owner, latest.owner))) this.undecryptable.push(latest.owner);
      const due: [AlarmKind, boolean][] = [
        ['tampered', latest.report.forged > 0 && total('forged') >= forgedInWindow],
        ['replayed', latest.report.replayed > 0 && total('replayed') >= replayedInWindow],
        ['swapped', isSwapped(latest) && this.confirmMismatch(latest, checks)],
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

  /** Reports whether a suspicion has outlasted enough checks, and otherwise asks for another. */
  private confirmSuspicion(outlasted: number): boolean {
    this.needsSignalingCheck ||= outlasted < checksBeforeAlarm;
    return outlasted >= checksBeforeAlarm;
  }

  // A mismatch survives empty and matching reports, because the node can cause those at will.
  private ageMismatches(ownersOf: (mid: string) => SlotOwner[], unanswered: number, isReceiving: boolean): void {
    this.mismatches = this.mismatches.filter((m) => m.quietReports++ < windowReports && ownersOf(m.mid).some((owner) => isSameOrigin(owner, m.owner)));
    if (++this.reportsSinceSuspect > unansweredMemoryReports) this.unansweredWhileSuspect = 0;
    if (isReceiving && this.reportsSinceSuspect <= windowReports && unanswered > this.unansweredSeen) this.unansweredWhileSuspect++;
    this.unansweredSeen = unanswered;
  }

  private confirmMismatch({ report: { mid }, owner }: Observation, checks: number): boolean {
    let mismatch = this.mismatches.find((m) => m.mid === mid && isSameOrigin(m.owner, owner));
    if (!mismatch) this.mismatches.push(mismatch = { mid, owner, reports: 0, quietReports: 0 });
    mismatch.quietReports = 0;
    if (++mismatch.reports < swappedReports) return false;
    this.reportsSinceSuspect = 0;
    mismatch.since ??= checks;
    return this.confirmSuspicion(Math.max(checks - mismatch.since, this.unansweredWhileSuspect));
  }
}

const isUndecryptable = ({ report, owner }: Observation) => owner.connected && report.undecryptable > 0 && report.decrypted + report.plaintext === 0;

const isDropped = ({ report }: Observation) => report.undecryptable + report.forged > 0 && report.decrypted + report.plaintext === 0;

function isSwapped({ report: { origin }, owner }: Observation): boolean {
  return origin !== null && !isSameOrigin(origin, owner);
}
