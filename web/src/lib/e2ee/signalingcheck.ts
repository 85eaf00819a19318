// Tells late signaling from a node that misbehaves. The reply to a `ping` follows every event that
// the node has sent before, so what contradicts the media after it is not explained by a delay.

import type { Signaling } from '../meeting/signaling';

/** A check ends without a reply after this long, so that a node cannot avoid an alarm by not answering. */
export const replyTimeoutMs = 10_000;

export class SignalingCheck {
  completed = 0;
  /** The checks that have ended without a reply. */
  unanswered = 0;
  isRunning = false;
  private readonly request: Signaling['request'];
  private readonly settle: () => Promise<void>;

  /** `settle` resolves when the events that have arrived are in effect, and the reports from before have been seen. */
  constructor(request: Signaling['request'], settle: () => Promise<void>) {
    this.request = request;
    this.settle = settle;
  }

  /** Has no effect while a check is running. */
  start(): void {
    if (this.isRunning) return;
    this.isRunning = true;
    void new Promise<boolean>((resolve) => {
      setTimeout(() => resolve(false), replyTimeoutMs);
      this.request('ping', {}).then(() => resolve(true), () => undefined);
    }).then(async (isAnswered) => {
      await this.settle();
      if (!isAnswered) this.unanswered++;
      this.completed++;
      this.isRunning = false;
    }).catch(() => undefined); // the session has ended
  }
}
