import { isSameOrigin, type Origin, type SlotReport } from '../frames';
import { type Bytes, concatBytes } from './bytes';
import { parseHeader } from './cipher';
import { isVideoKID, type KeyRing } from './keyring';
import type { EncryptedUnit, Layout } from './framelayout';
import { buildMetadata, layouts } from './layout';
import { KeyFrameRecovery, type MediaFrame } from './media';
import { encodeRED, parseRED, type RedundantBlock } from './red';
import type { Arrival } from './replay';
import type { SlotGate } from './slotgate';

/** How long after its first arrival a frame may come again because a slot was rebound. */
export const REBIND_GRACE_MS = 2000;

type Outcome =
  | { readonly kind: 'decrypted'; readonly data: Bytes; readonly origin: Origin }
  | { readonly kind: 'repeat'; readonly first: Arrival | undefined }
  | { readonly kind: 'forged' | 'undecryptable' };

const FORGED: Outcome = { kind: 'forged' };
const UNDECRYPTABLE: Outcome = { kind: 'undecryptable' };

const createCounts = () => ({ decrypted: 0, plaintext: 0, forged: 0, replayed: 0, undecryptable: 0 });

let nextSlot = 0;

/** Decrypts the frames of one RTCRtpReceiver, one at a time. */
export class FrameReceiver {
  private readonly ring: KeyRing;
  private readonly mid: string;
  private readonly slot = nextSlot++;
  private readonly recovery: KeyFrameRecovery;
  private readonly gate: SlotGate;
  private counts = createCounts();
  private origin: Origin | null = null;
  private originLead = 0;
  /** When a recent key frame last came again, as it does from the SFU's key frame cache. */
  private keyFrameRepeatedAt = -Infinity;

  constructor(ring: KeyRing, mid: string, requestKeyFrame: () => void, gate: SlotGate) {
    this.ring = ring;
    this.mid = mid;
    this.gate = gate;
    this.recovery = new KeyFrameRecovery(requestKeyFrame);
  }

  /** Returns the bytes for the decoder, or null to drop the frame. */
  async process(frame: MediaFrame): Promise<Bytes | null> {
    if (frame.data.length === 0) return null;
    const arrival = { slot: this.slot, rtpTimestamp: frame.rtpTimestamp, time: performance.now() };
    const outcome = await this.decryptFrame(frame, arrival);
    if (outcome.kind === 'repeat') {
      this.classifyRepeat(frame, arrival, outcome.first);
      return null;
    }
    let data = frame.data;
    if (outcome.kind === 'decrypted') {
      this.counts.decrypted++;
      this.voteForOrigin(outcome.origin);
      data = outcome.data;
      const isAdmitted = await this.gate.admit(frame, outcome.origin);
      if (!isAdmitted || this.gate.needsKeyFrame(outcome.origin)) this.recovery.noteDropped(frame);
      if (!isAdmitted) return null;
    } else if (this.ring.acceptsPlaintext) {
      this.counts.plaintext++;
    } else {
      this.counts[outcome.kind]++;
      this.recovery.noteDropped(frame);
      return null;
    }
    if (!this.recovery.checkDecodable(frame)) return null;
    this.gate.notePassed(frame, outcome.kind === 'decrypted' ? outcome.origin : null);
    return data;
  }

  /** Returns what happened since the previous call; null if no frame was counted. */
  takeReport(): SlotReport | null {
    if (Object.values(this.counts).every((count) => count === 0)) return null;
    const report = { mid: this.mid, origin: this.origin, ...this.counts };
    this.counts = createCounts();
    this.origin = null;
    this.originLead = 0;
    return report;
  }

  // The Boyer-Moore majority vote, so that a few well-timed frames of the slot's owner do not hide another sender.
  private voteForOrigin(origin: Origin): void {
    if (this.originLead === 0) this.origin = origin;
    this.originLead += isSameOrigin(this.origin, origin) ? 1 : -1;
  }

  private classifyRepeat(frame: MediaFrame, arrival: Arrival, first: Arrival | undefined): void {
    // A retransmission, or a late packet whose block RED has delivered.
    if (first?.slot === arrival.slot && first.rtpTimestamp === arrival.rtpTimestamp) return;
    this.recovery.noteDropped(frame);
    const recent = first !== undefined && arrival.time - first.time <= REBIND_GRACE_MS;
    if (recent && frame.type === 'key') this.keyFrameRepeatedAt = arrival.time;
    const cached = arrival.time - this.keyFrameRepeatedAt <= REBIND_GRACE_MS;
    if (!recent || (first.slot === arrival.slot && !cached)) this.counts.replayed++;
  }

  private async decryptFrame({ codec, data }: MediaFrame, arrival: Arrival): Promise<Outcome> {
    if (codec === null) return UNDECRYPTABLE;
    if (codec === 'red') return this.decryptRED(data, arrival);
    if (codec === 'unlabeled') return this.decryptUnlabeled(data, arrival);
    return this.decryptUnits(layouts[codec], layouts[codec].extract(data), arrival);
  }

  /**
   * Tries the video layouts. A frame authenticates only under its own, and the others rarely find a
   * video KID where they expect one, so they cost no decryption and are not taken for forgeries.
   */
  private async decryptUnlabeled(data: Bytes, arrival: Arrival): Promise<Outcome> {
    let failure = UNDECRYPTABLE;
    for (const layout of [layouts.vp8, layouts.vp9, layouts.av1, layouts.h264]) {
      const units = layout.extract(data);
      const header = units[0] && parseHeader(units[0].ciphertext);
      if (!header || !isVideoKID(header.kid)) continue;
      const outcome = await this.decryptUnits(layout, units, arrival);
      if (outcome.kind === 'decrypted' || outcome.kind === 'repeat') return outcome;
      if (outcome.kind === 'forged') failure = outcome;
    }
    return failure;
  }

  private async decryptUnits(layout: Layout, units: readonly EncryptedUnit[], arrival: Arrival): Promise<Outcome> {
    let joined = UNDECRYPTABLE;
    for (const unit of units) {
      const outcome = await this.decryptUnit(layout, unit, arrival);
      if (outcome.kind !== 'decrypted') return outcome;
      if (joined.kind !== 'decrypted') joined = outcome;
      else if (isSameOrigin(joined.origin, outcome.origin)) joined = { ...outcome, data: concatBytes([joined.data, outcome.data]) };
      else return FORGED;
    }
    return joined;
  }

  /** Keeps only the redundant blocks that fill a gap, so that most packets cost one decryption. */
  private async decryptRED(data: Bytes, arrival: Arrival): Promise<Outcome> {
    const payload = parseRED(data);
    if (!payload) return UNDECRYPTABLE;
    const primary = await this.decryptUnit(layouts.opus, { ciphertext: payload.primary }, arrival);
    if (primary.kind !== 'decrypted') return primary;
    const redundant: RedundantBlock[] = [];
    for (const { offset, data: ciphertext } of payload.redundant) {
      const header = parseHeader(ciphertext);
      const context = header && this.ring.findContext(header.kid);
      if (!context || !isSameOrigin(context.origin, primary.origin) || !context.window.isFresh(header.counter)) continue;
      const block = await this.decryptUnit(layouts.opus, { ciphertext }, { ...arrival, rtpTimestamp: (arrival.rtpTimestamp - offset) >>> 0 });
      if (block.kind === 'decrypted') redundant.push({ offset, data: block.data });
      else if (block.kind === 'forged') this.counts.forged++;
    }
    return { ...primary, data: encodeRED({ redundant, primary: primary.data }) };
  }

  private async decryptUnit(layout: Layout, { ciphertext, prefix }: EncryptedUnit, arrival: Arrival): Promise<Outcome> {
    const header = parseHeader(ciphertext);
    const context = header && (this.ring.findContext(header.kid) ?? await this.ring.awaitContext(header.kid));
    if (!context) return UNDECRYPTABLE;
    const plaintext = await (await context.key).decrypt(header, buildMetadata(layout, prefix), ciphertext);
    if (!plaintext) return FORGED;
    if (!context.window.accept(header.counter, arrival)) return { kind: 'repeat', first: context.window.findArrival(header.counter) };
    return { kind: 'decrypted', origin: context.origin, data: prefix ? concatBytes([prefix, plaintext]) : plaintext };
  }
}
