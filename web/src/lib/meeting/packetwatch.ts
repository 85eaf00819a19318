// Notices within a second that packets have stopped arriving. The browser takes six or more to report it.

const pollIntervalMs = 250;
const silenceMs = 750;
/** Polls with packets, none `silenceMs` after the last, that make a flow. A quiet meeting has only sparse RTCP. */
const flowPolls = 3;

export class PacketWatch {
  private flow = 0;
  private arrivedAt = -Infinity;
  private stopped = false;
  private counted = 0; // NaN while media plays

  /** Whether a flow has stopped, and nothing has arrived since. */
  get hasStopped(): boolean {
    return this.stopped;
  }

  /** Takes one poll, and returns true when a flow has just stopped. */
  update(hasArrived: boolean, now: number): boolean {
    const isLate = now - this.arrivedAt >= silenceMs;
    if (hasArrived) {
      this.flow = isLate ? 1 : this.flow + 1;
      this.arrivedAt = now;
      this.stopped = false;
      return false;
    }
    if (!isLate || this.flow < flowPolls) return false;
    this.flow = 0;
    return this.stopped = true;
  }

  /** Whether packets have arrived since a flow stopped, without waiting for the next poll. */
  async hasReturned(pc: RTCPeerConnection): Promise<boolean> {
    const before = this.counted;
    return await countArrivals(pc) > before || !this.stopped;
  }

  /** Polls until the connection is closed. */
  async watch(pc: RTCPeerConnection, stopped: () => void): Promise<void> {
    let played = '';
    while (pc.signalingState !== 'closed') {
      const before = [played, this.counted] as const;
      played = pc.getReceivers().flatMap((receiver) => receiver.getSynchronizationSources?.()[0]?.rtpTimestamp ?? []).join();
      // Statistics cost much more, so they are read only while nothing plays. They include RTCP and STUN.
      this.counted = played === before[0] ? await countArrivals(pc) : NaN;
      if (this.update(played !== before[0] || this.counted > before[1], performance.now())) stopped();
      await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
    }
  }
}

async function countArrivals(pc: RTCPeerConnection): Promise<number> {
  let count = 0;
  (await pc.getStats().catch(() => undefined))?.forEach((stats: RTCIceCandidatePairStats) => {
    if (stats.type === 'candidate-pair') count += (stats.bytesReceived ?? 0) + (stats.responsesReceived ?? 0);
  });
  return count;
}
