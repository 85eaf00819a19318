// Follows a receiver's playout, because frames stay in its jitter buffer after they have left the worker.

import { isLater } from './frames';

const pollMs = 20;
/** libwebrtc delays no frame for longer. */
const maxDelayMs = 10_000;
/** Assumed for a receiver that reports no playout. */
const assumedDelayMs = 1000;

/** Resolves when the receiver has played a frame that is later than an RTP timestamp, or holds no earlier one any more. */
export async function waitForPlayout(receiver: RTCRtpReceiver | undefined, rtpTimestamp: number): Promise<void> {
  for (const startedAt = performance.now(); ;) {
    const played = receiver?.getSynchronizationSources?.()[0]?.rtpTimestamp;
    const waitedMs = performance.now() - startedAt;
    if (played === undefined ? waitedMs >= assumedDelayMs : isLater(played, rtpTimestamp) || waitedMs >= maxDelayMs) return;
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}
