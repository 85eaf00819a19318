// Detects a slow link from the counters of the received video, because WHEP has no channel for the server's grade.

const maxFrameMs = 2000; // for the packets of one frame to arrive
const pausedMs = 4000; // without a frame, after which packets count as the server's probes
const lossWindowMs = 4000;
const maxLoss = 0.2; // retransmission hides less
const minLost = 10;
const memoryMs = 15_000; // longer than the pauses between two attempts to send video

export type VideoCounters = Pick<RTCInboundRtpStreamStats, 'packetsReceived' | 'packetsLost' | 'framesDecoded'>;

interface Sample { readonly at: number; readonly received: number; readonly lost: number; readonly frames: number }

export class SlowLinkDetector {
  private samples: readonly Sample[] = [];
  private waitingSince = Infinity; // while packets arrive and complete no frame
  private pausedSince = Infinity; // the last frame, or else the first packet
  private probedAt = Infinity; // the first packet of a pause that no frame has followed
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
    const isWithheld = this.detectProbe(previous, sample);
    if (isLossy || isWithheld || at - this.waitingSince >= maxFrameMs) this.slowUntil = at + memoryMs;
    return at < this.slowUntil;
  }

  // Packets without frames tell a paused video from a camera that is off, for which the server sends nothing.
  private detectProbe(previous: Sample, { at, received, frames }: Sample): boolean {
    if (frames > previous.frames) {
      [this.pausedSince, this.probedAt] = [at, Infinity];
    } else if (received > previous.received) {
      this.pausedSince = Math.min(this.pausedSince, at);
      if (at - this.pausedSince >= pausedMs) this.probedAt = Math.min(this.probedAt, at);
    }
    if (at - this.probedAt < maxFrameMs) return false;
    this.probedAt = Infinity;
    return true;
  }
}
