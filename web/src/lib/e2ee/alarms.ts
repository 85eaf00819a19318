// Reports alarms to the node, which counts them for its operator.

import type { Signaling } from '../meeting/signaling';
import type { AlarmKind } from './status';

const reportIntervalMs = 30_000;

export class AlarmReporter {
  private readonly request: Signaling['request'];
  private readonly reportedAt = new Map<AlarmKind, number>();

  constructor(request: Signaling['request']) {
    this.request = request;
  }

  /** Sends at most one report of a kind per interval. The report names no participant. */
  report(kind: AlarmKind, now: number): void {
    if (now - (this.reportedAt.get(kind) ?? -Infinity) < reportIntervalMs) return;
    this.reportedAt.set(kind, now);
    this.request('e2ee.alarm', { alarm: kind }).catch(() => undefined);
  }
}
