// Detects a slow link from the counters of the received video, because WHEP has no channel for the server's grade.

const maxFrameMs = 2000; // for the packets of one frame to arrive
const lossWindowMs = 4000;
const maxLoss = 0.2; // retransmission hides less
const minLost = 10;
const memoryMs = 15_000; // longer than the pauses between two attempts to send video

export type VideoCounters = Pick<RTCInboundRtpStreamStats, 'packetsReceived' | 'packetsLost' | 'framesDecoded'>;

interface Sample { readonly at: number; readonly received: number; readonly lost: number; readonly frames: number }

export class SlowLinkDetector {
  private samples: readonly Sample[] = [];
  private waitingSince = Infinity; // while packets arrive and complete no frame
  private slowUntil = -Infinity;

  /** Takes one poll, and returns whether the link is slow. */
  update({ packetsReceived: received = 0, packetsLost: lost = 0, framesDecoded: frames = 0 }: VideoCounters, at: number): boolean {
    const sample = { at, received, lost, frames };
    const previous = this.samples.at(-1) ?? sample;
    this.samples = [...this.samples.filter((s) => at - s.at <= lossWindowMs), sample];
    const oldest = this.samples[0] ?? sample;
    this.waitingSince = received > previous.received && frames === previous.frames ? Math.min(this.waitingSince, previous.at) : Infinity;
    const missing = lost - oldest.lost;
    const isLossy = missing >= minLost && missing > maxLoss * (missing + received - oldest.received);
    if (isLossy || at - this.waitingSince >= maxFrameMs) this.slowUntil = at + memoryMs;
    return at < this.slowUntil;
  }
}
