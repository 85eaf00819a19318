// The H.264 layout. Packetizers split a frame at start codes, and libwebrtc's depacketizer may
// rewrite the SPS, so the whole frame is encrypted and travels inside one slice NAL unit. Copies of
// the parameter sets and of the start of the slice header precede it, because depacketizers follow
// them to find a decodable key frame; the receiver discards the copies.

import { type Bytes, concatBytes } from './bytes';
import type { Layout } from './framelayout';

const NAL_SLICE = 1;
const NAL_IDR_SLICE = 5;
const NAL_SPS = 7;
const NAL_PPS = 8;
const START_CODE = [0, 0, 0, 1];
const STOP_BYTE = 0x80; // a NAL unit must not end with a zero byte

/** Returns the offset after the next start code, or -1. */
function findNALUnit(frame: Bytes, from: number): number {
  for (let at = frame.indexOf(1, from + 2); at >= 0; at = frame.indexOf(1, at + 1)) {
    if (frame[at - 1] === 0 && frame[at - 2] === 0) return at + 1;
  }
  return -1;
}

/** Finds the first slice of an Annex B frame and the parameter sets before it. */
function findFirstSlice(frame: Bytes): { parameterSets: Bytes[]; slice: Bytes } | null {
  const parameterSets: Bytes[] = [];
  for (let start = findNALUnit(frame, 0); start >= 0;) {
    const next = findNALUnit(frame, start);
    let end = next < 0 ? frame.length : next - 3;
    while (end > start && frame[end - 1] === 0) end--;
    const unit = frame.subarray(start, end);
    const type = (unit[0] ?? 0) & 31;
    if (type === NAL_SLICE || type === NAL_IDR_SLICE) return { parameterSets, slice: unit };
    if (type === NAL_SPS || type === NAL_PPS) parameterSets.push(unit);
    start = next;
  }
  return null;
}

/**
 * Returns the length of the NAL unit header and the bytes that hold first_mb_in_slice, slice_type
 * and pic_parameter_set_id (H.264 §7.3.3); 0 if these do not end within four bytes or the slice.
 */
function measureSliceStart(slice: Bytes): number {
  let word = 0;
  for (let i = 1; i <= 4; i++) word = word << 8 | (slice[i] ?? 0);
  let bits = 0;
  for (let field = 0; field < 3; field++) {
    if (bits >= 32) return 0;
    bits += 2 * Math.clz32(word << bits) + 1;
  }
  const length = 1 + Math.ceil(bits / 8);
  return bits > 32 || length > slice.length ? 0 : length;
}

/** Inserts emulation prevention bytes (H.264 §7.4.1). */
function escapeNALUnit(unit: Bytes): Bytes[] {
  const parts: Bytes[] = [];
  let from = 0;
  for (let at = unit.indexOf(0); at >= 0; at = unit.indexOf(0, at + 1)) {
    if (unit[at + 1] !== 0 || (unit[at + 2] ?? 4) > 3) continue;
    parts.push(unit.subarray(from, at + 2), Uint8Array.of(3));
    from = ++at + 1;
  }
  parts.push(unit.subarray(from));
  return parts;
}

function unescapeNALUnit(unit: Bytes): Bytes {
  const parts: Bytes[] = [];
  let from = 0;
  for (let at = unit.indexOf(3, 2); at >= 0; at = unit.indexOf(3, at + 1)) {
    if (unit[at - 1] !== 0 || unit[at - 2] !== 0) continue;
    parts.push(unit.subarray(from, at));
    from = at + 1;
  }
  return from === 0 ? unit : concatBytes([...parts, unit.subarray(from)]);
}

export const h264: Layout = {
  id: 4,
  split(frame) {
    const found = findFirstSlice(frame);
    const length = found ? measureSliceStart(found.slice) : 0;
    if (!found || length === 0) return null;
    return {
      plaintext: frame,
      wrap: (ciphertext) => concatBytes([
        ...found.parameterSets.flatMap((unit) => [START_CODE, unit]),
        START_CODE,
        ...escapeNALUnit(concatBytes([found.slice.subarray(0, length), ciphertext, [STOP_BYTE]])),
      ]),
    };
  },
  extract(frame) {
    const found = findFirstSlice(frame);
    if (!found) return [];
    const slice = unescapeNALUnit(found.slice);
    const length = measureSliceStart(slice);
    return length > 0 && slice.at(-1) === STOP_BYTE ? [{ ciphertext: slice.subarray(length, -1) }] : [];
  },
};
