// The RED payload format (RFC 2198), for Opus blocks only.

import { type Bytes, concatBytes } from './bytes';

const OPUS_PAYLOAD_TYPE = 111; // in every offer of the node
const FOLLOWS = 0x80;
const MAX_BLOCK_LENGTH = 1023;
const MAX_REDUNDANT_BLOCKS = 32;

export interface RedundantBlock {
  /** The RTP timestamp of the packet minus that of the block. */
  readonly offset: number;
  readonly data: Bytes;
}

export interface REDPayload {
  readonly redundant: readonly RedundantBlock[];
  readonly primary: Bytes;
}

/** Returns null if the payload is malformed or has a block of another payload type. */
export function parseRED(payload: Bytes): REDPayload | null {
  let count = 0;
  while (payload[4 * count] === (FOLLOWS | OPUS_PAYLOAD_TYPE)) count++;
  if (payload[4 * count] !== OPUS_PAYLOAD_TYPE || count > MAX_REDUNDANT_BLOCKS) return null;
  const redundant: RedundantBlock[] = [];
  let at = 4 * count + 1;
  for (let i = 0; i < count; i++) {
    const fields = payload[4 * i + 1]! << 16 | payload[4 * i + 2]! << 8 | payload[4 * i + 3]!;
    const end = at + (fields & MAX_BLOCK_LENGTH);
    if (end > payload.length) return null;
    redundant.push({ offset: fields >> 10, data: payload.subarray(at, end) });
    at = end;
  }
  return { redundant, primary: payload.subarray(at) };
}

/** Leaves out the redundant blocks whose length does not fit in ten bits. */
export function encodeRED({ redundant, primary }: REDPayload): Bytes {
  const blocks = redundant.filter(({ data }) => data.length <= MAX_BLOCK_LENGTH);
  const headers = blocks.flatMap(({ offset, data }) => {
    const fields = offset << 10 | data.length;
    return [FOLLOWS | OPUS_PAYLOAD_TYPE, fields >> 16, fields >> 8 & 255, fields & 255];
  });
  return concatBytes([headers, [OPUS_PAYLOAD_TYPE], ...blocks.map(({ data }) => data), primary]);
}
