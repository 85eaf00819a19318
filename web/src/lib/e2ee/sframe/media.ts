import type { Bytes } from './bytes';
import type { Codec } from './layout';

/** An encoded frame with the metadata that encryption depends on. */
export interface MediaFrame {
  readonly data: Bytes;
  /** `unlabeled` is received video whose codec only its ciphertext tells; null is a codec without a layout. */
  readonly codec: Codec | 'unlabeled' | null;
  readonly type: 'audio' | 'key' | 'delta';
  readonly rtpTimestamp: number;
}

export const KEY_FRAME_INTERVAL_MS = 500;

/** Tracks whether a video stream needs a key frame, and limits the rate of requests for one. */
export class KeyFrameRecovery {
  private readonly request: () => void;
  private interrupted = false;
  private requestedAt = -Infinity;

  constructor(request: () => void) {
    this.request = request;
  }

  noteDropped(frame: MediaFrame): void {
    if (frame.type !== 'audio') this.interrupted = true;
  }

  /** Reports whether a usable frame can be decoded, and requests a key frame if it cannot. */
  checkDecodable(frame: MediaFrame): boolean {
    if (frame.type !== 'delta') this.interrupted = false;
    if (!this.interrupted) return true;
    const now = performance.now();
    if (now - this.requestedAt >= KEY_FRAME_INTERVAL_MS) {
      this.requestedAt = now;
      this.request();
    }
    return false;
  }
}
