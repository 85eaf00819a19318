// The AV1 layout. Packetizers parse and re-frame OBUs, so the whole frame is encrypted and travels
// as the payload of one OBU_FRAME. A copy of the sequence header precedes it, because packetizers
// and the SFU recognize a key frame by it; the receiver discards the copy.

import { type Bytes, concatBytes } from './bytes';
import type { Layout } from './framelayout';

const OBU_SEQUENCE_HEADER = 1;
const OBU_FRAME = 6;
const HAS_EXTENSION = 4;
const HAS_SIZE = 2;
const MAX_SIZE_BYTES = 4;

interface OBU {
  readonly type: number;
  /** The extension byte, which holds the layer IDs, or nothing. */
  readonly extension: Bytes;
  readonly payload: Bytes;
}

/** Parses the low-overhead bitstream format (AV1 §5.2); returns no OBU if it is malformed. */
function parseOBUs(frame: Bytes): OBU[] {
  const obus: OBU[] = [];
  for (let at = 0; at < frame.length;) {
    const header = frame[at++]!;
    const extension = frame.subarray(at, header & HAS_EXTENSION ? ++at : at);
    let size = frame.length - at;
    if (header & HAS_SIZE) {
      size = 0;
      for (let i = 0, more = true; more; i++) {
        const byte = frame[at++];
        if (byte === undefined || i === MAX_SIZE_BYTES) return [];
        size |= (byte & 0x7f) << 7 * i;
        more = byte > 0x7f;
      }
    }
    if (size < 0 || at + size > frame.length) return [];
    obus.push({ type: header >> 3 & 15, extension, payload: frame.subarray(at, at + size) });
    at += size;
  }
  return obus;
}

function encodeOBU({ type, extension, payload }: OBU): ArrayLike<number>[] {
  const header = [type << 3 | (extension.length ? HAS_EXTENSION : 0) | HAS_SIZE, ...extension];
  let size = payload.length;
  for (; size > 0x7f; size >>= 7) header.push(size & 0x7f | 0x80);
  header.push(size);
  return [header, payload];
}

export const av1: Layout = {
  id: 5,
  split(frame) {
    const obus = parseOBUs(frame);
    const last = obus.at(-1);
    if (!last) return null;
    const sequenceHeader = obus.find((obu) => obu.type === OBU_SEQUENCE_HEADER);
    return {
      plaintext: frame,
      wrap: (payload) => concatBytes([
        ...(sequenceHeader ? encodeOBU(sequenceHeader) : []),
        ...encodeOBU({ type: OBU_FRAME, extension: last.extension, payload }),
      ]),
    };
  },
  // A depacketizer may join the spatial layers of a temporal unit.
  extract: (frame) => parseOBUs(frame).filter((obu) => obu.type === OBU_FRAME).map((obu) => ({ ciphertext: obu.payload })),
};
