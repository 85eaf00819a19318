import type { Source } from '../../wire';
import type { Bytes } from './bytes';
import type { KeyRing } from './keyring';
import type { Layout } from './framelayout';
import { buildMetadata, layouts } from './layout';
import { KeyFrameRecovery, type MediaFrame } from './media';
import { encodeRED, parseRED } from './red';

/** The number of encrypted primary blocks that are kept for RED to repeat. */
const RED_HISTORY = 16;
/** How long plaintext that follows a pause waits for a key frame. */
export const KEY_FRAME_WAIT_MS = 2000;
/** The number of consecutive frames that fit no layout after which a sender has failed. */
export const MAX_MALFORMED_FRAMES = 50;

/** Encrypts the frames of one RTCRtpSender, one at a time. */
export class FrameSender {
  private readonly ring: KeyRing;
  private readonly recovery: KeyFrameRecovery;
  private readonly sentBlocks: { rtpTimestamp: number; data: Bytes }[] = [];
  private sentPlaintext: boolean | undefined; // the previous frame
  private paused = false; // the previous frame was withheld
  private resumedAt: number | null = null;
  private malformed = 0; // consecutive frames

  constructor(ring: KeyRing, requestKeyFrame: () => void) {
    this.ring = ring;
    this.recovery = new KeyFrameRecovery(requestKeyFrame);
  }

  /** Returns the bytes to send, or null to drop the frame. */
  async process(frame: MediaFrame, source: Source): Promise<Bytes | null> {
    if (frame.data.length === 0) return null;
    const plaintext = this.ring.sendMode === 'plaintext';
    if (plaintext && this.awaitsKeyFrame(frame)) return null;
    this.paused = this.ring.sendMode === 'nothing';
    this.resumedAt = null;
    // A receiver without keys may have taken ciphertext for a key frame, and would never ask for another.
    // One with keys decodes no ciphertext on top of plaintext.
    if (this.sentPlaintext === !plaintext) this.recovery.noteDropped(frame);
    this.sentPlaintext = plaintext;
    const data = plaintext ? frame.data : await this.encryptFrame(frame, source);
    // Delta frames are sent even before the key frame: they let the SFU request one as well.
    if (data) this.recovery.checkDecodable(frame);
    else this.recovery.noteDropped(frame);
    return data;
  }

  /** Reports whether the latest frames all had an unknown codec or format. After true, it counts anew. */
  takeFailure(): boolean {
    if (this.malformed < MAX_MALFORMED_FRAMES) return false;
    this.malformed = 0;
    return true;
  }

  /** A delta frame after a pause refers to video that was withheld. After the wait, it lets the SFU ask. */
  private awaitsKeyFrame(frame: MediaFrame): boolean {
    if (!this.paused || this.recovery.checkDecodable(frame)) return false;
    this.resumedAt ??= performance.now();
    return performance.now() - this.resumedAt < KEY_FRAME_WAIT_MS;
  }

  private async encryptFrame(frame: MediaFrame, source: Source): Promise<Bytes | null> {
    if (frame.codec === null || frame.codec === 'unlabeled') return this.dropMalformed();
    return frame.codec === 'red' ? this.encryptRED(frame, source) : this.encryptWithLayout(layouts[frame.codec], frame.data, source);
  }

  private dropMalformed(): null {
    this.malformed++;
    return null;
  }

  private async encryptWithLayout(layout: Layout, data: Bytes, source: Source): Promise<Bytes | null> {
    const plain = layout.split(data);
    if (!plain) return this.dropMalformed();
    this.malformed = 0;
    const ciphertext = await this.ring.encrypt(source, buildMetadata(layout, plain.prefix), plain.plaintext);
    return ciphertext && plain.wrap(ciphertext);
  }

  /** A redundant block repeats the ciphertext that it had as a primary block, or is left out. */
  private async encryptRED({ data, rtpTimestamp }: MediaFrame, source: Source): Promise<Bytes | null> {
    const payload = parseRED(data);
    if (!payload) return this.dropMalformed();
    if (payload.primary.length === 0) return null;
    const primary = await this.encryptWithLayout(layouts.opus, payload.primary, source);
    if (!primary) return null;
    const redundant = payload.redundant.flatMap(({ offset }) => {
      const sent = this.sentBlocks.findLast((block) => block.rtpTimestamp === (rtpTimestamp - offset) >>> 0);
      return sent ? [{ offset, data: sent.data }] : [];
    });
    if (this.sentBlocks.push({ rtpTimestamp, data: primary }) > RED_HISTORY) this.sentBlocks.shift();
    return encodeRED({ redundant, primary });
  }
}
