// Keeps the video of other senders than a slot's owner from its decoder, and tracks what the decoder
// may still hold of earlier senders and of plaintext.

import { isLater, isSameOrigin } from '../frames';
import type { Origin, VideoOwner } from '../frames';
import type { MediaFrame } from './media';
import type { VideoStart } from './messages';

/** How long a key frame waits for the `slots` event that it has overtaken. */
export const OWNER_WAIT_MS = 1000;

/** The state of one mid. It starts without an owner. The origin of a plaintext frame is null. */
export class SlotGate {
  private readonly announce: (start: VideoStart) => void;
  private binding = 0;
  private owner: VideoOwner = null;
  private isAnnounced = false;
  private decoding: Origin | null = null; // of the latest video frame that has passed
  private newestTimestamp: number | undefined; // of all video that has passed
  private staleTimestamp: number | undefined; // the newest of those that are not authentic frames of `decoding`
  private plaintextAudioTimestamp: number | undefined;
  private wake: (() => void) | undefined;

  /** `announce` is called once for each binding, and for the owner `any` at each change of the origin. */
  constructor(announce: (start: VideoStart) => void) {
    this.announce = announce;
  }

  /** Call when the mid has a new receiver, as in a viewer's next session. */
  resetDecoder(): void {
    this.decoding = null;
    this.newestTimestamp = this.staleTimestamp = undefined;
  }

  bind(binding: number, owner: VideoOwner): void {
    this.binding = binding;
    this.owner = owner;
    this.isAnnounced = false;
    if (owner !== 'any' && (this.newestTimestamp === undefined || isSameOrigin(owner, this.decoding))) this.announceOnce(owner);
    this.wake?.();
  }

  /** Reports whether an authentic frame may be decoded. Audio is played under no name, so it always may. */
  async admit({ type }: MediaFrame, origin: Origin): Promise<boolean> {
    const isOwner = () => this.owner === 'any' || isSameOrigin(origin, this.owner);
    if (type === 'key' && !isOwner()) {
      await new Promise<void>((resolve) => {
        this.wake = () => isOwner() && resolve();
        setTimeout(resolve, OWNER_WAIT_MS);
      });
    }
    return type === 'audio' || isOwner();
  }

  /** Reports whether a delta frame of this origin would be decoded on top of another sender's video, or of plaintext. */
  needsKeyFrame(origin: Origin): boolean {
    return this.newestTimestamp !== undefined && !isSameOrigin(origin, this.decoding);
  }

  /** Call for each frame that goes to the decoder. */
  notePassed({ type, rtpTimestamp }: MediaFrame, origin: Origin | null): void {
    if (type === 'audio') {
      if (!origin) this.plaintextAudioTimestamp = pickLater(rtpTimestamp, this.plaintextAudioTimestamp);
      return;
    }
    if (!isSameOrigin(origin, this.decoding)) {
      this.staleTimestamp = this.newestTimestamp;
      if (this.owner === 'any') this.isAnnounced = false;
    }
    this.decoding = origin;
    this.newestTimestamp = pickLater(rtpTimestamp, this.newestTimestamp);
    this.announceOnce(this.owner === 'any' ? origin : this.owner);
  }

  /** Returns, once, the RTP timestamp of the newest plaintext audio that has passed. */
  takePlaintextAudio(): number | undefined {
    const timestamp = this.plaintextAudioTimestamp;
    this.plaintextAudioTimestamp = undefined;
    return timestamp;
  }

  private announceOnce(origin: Origin | null): void {
    if (this.isAnnounced || !origin) return;
    this.isAnnounced = true;
    this.announce({ binding: this.binding, origin, staleTimestamp: this.staleTimestamp });
  }
}

const pickLater = (a: number, b: number | undefined) => (b === undefined || isLater(a, b) ? a : b);
