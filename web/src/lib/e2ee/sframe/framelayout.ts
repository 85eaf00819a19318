// The interface that each codec's layout implements.

import type { Bytes } from './bytes';

/** A frame that is ready for encryption. */
export interface PlainFrame {
  readonly plaintext: Bytes;
  /** Clear bytes that are authenticated, and that the decoder gets before the plaintext. */
  readonly prefix?: Bytes;
  /** Builds the frame to send from the SFrame ciphertext. */
  wrap(ciphertext: Bytes): Bytes;
}

/** One SFrame ciphertext of a received frame. */
export interface EncryptedUnit {
  readonly ciphertext: Bytes;
  readonly prefix?: Bytes;
}

export interface Layout {
  /** The first byte of the SFrame metadata, so that no frame authenticates as another codec's. */
  readonly id: number;
  /** Returns null if the frame is malformed. */
  split(frame: Bytes): PlainFrame | null;
  /** Returns no unit if the frame is malformed. */
  extract(frame: Bytes): EncryptedUnit[];
}
