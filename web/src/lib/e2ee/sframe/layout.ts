// Where the SFrame ciphertext lies in a frame of each codec. The layouts are specified in
// docs/reference/e2ee-protocol.md; perc/frame implements the same ones in Go.

import { av1 } from './av1';
import { type Bytes, concatBytes } from './bytes';
import type { Layout } from './framelayout';
import { h264 } from './h264';

export type Codec = 'opus' | 'red' | 'vp8' | 'vp9' | 'h264' | 'av1';

function createWholeFrameLayout(id: number): Layout {
  return {
    id,
    split: (frame) => ({ plaintext: frame, wrap: (ciphertext) => ciphertext }),
    extract: (frame) => [{ ciphertext: frame }],
  };
}

/** Depacketizers read the key frame bit and, in a key frame, the resolution (RFC 6386 §9.1). */
function findVP8Prefix(frame: Bytes): Bytes | null {
  const length = (frame[0] ?? 0) & 1 ? 1 : 10;
  return frame.length < length ? null : frame.subarray(0, length);
}

const vp8: Layout = {
  id: 2,
  split(frame) {
    const prefix = findVP8Prefix(frame);
    return prefix && { prefix, plaintext: frame.subarray(prefix.length), wrap: (ciphertext) => concatBytes([prefix, ciphertext]) };
  },
  extract(frame) {
    const prefix = findVP8Prefix(frame);
    return prefix ? [{ prefix, ciphertext: frame.subarray(prefix.length) }] : [];
  },
};

/** RED has no layout of its own: each of its blocks is an Opus frame. */
export const layouts: Readonly<Record<Exclude<Codec, 'red'>, Layout>> = {
  opus: createWholeFrameLayout(1),
  vp8,
  vp9: createWholeFrameLayout(3),
  h264,
  av1,
};

export function buildMetadata(layout: Layout, prefix: Bytes | undefined): Bytes {
  return concatBytes([[layout.id], prefix ?? []]);
}
