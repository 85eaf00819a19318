// Reads and decrypts the segments of a recording's video (docs/reference/recording-format.md#video).

import { Reader, concat, integer, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { Failure } from '../api';

const nonceBytes = 12;
const overheadBytes = nonceBytes + 16;
const saltBytes = 16;
const footerBytes = 4;
const maxIndexBytes = 5 << 20;
const downloadBatchBytes = 4 << 20;

/** The ciphertext of a video. */
export interface VideoSource {
  readonly bytes: number;
  /** Returns the bytes in [from, to). */
  read(from: number, to: number, signal: AbortSignal): Promise<Bytes>;
}

export interface Segment {
  /** Its ciphertext is at [from, to). */
  readonly from: number;
  readonly to: number;
  /** In seconds. */
  readonly start: number;
}

async function decrypt(key: CryptoKey, additionalData: Bytes, sealed: Bytes, what: string): Promise<Bytes> {
  try {
    return new Uint8Array(await crypto.subtle.decrypt({ name: 'AES-GCM', iv: sealed.subarray(0, nonceBytes), additionalData }, key, sealed.subarray(nonceBytes)));
  } catch {
    throw new Failure('recording_damaged', `${what} fails authentication`);
  }
}

async function readIndex(source: VideoSource, expectedSeconds: number, signal: AbortSignal): Promise<Bytes> {
  const end = source.bytes - footerBytes;
  if (!Number.isSafeInteger(end) || end < overheadBytes) throw new Failure('recording_damaged', 'the file is too short');
  // The index has 8 bytes for every two seconds, so one request usually gets all of it.
  const guess = Math.max(0, end - Math.min(maxIndexBytes, 4096 + Math.ceil(Math.max(0, expectedSeconds) * 5)));
  const tail = await source.read(guess, source.bytes, signal);
  const length = new Reader(tail.subarray(-footerBytes)).integer(footerBytes);
  if (length > Math.min(end, maxIndexBytes)) throw new Failure('recording_damaged', 'the index has an invalid length');
  return end - length >= guess ? tail.subarray(end - length - guess, end - guess) : source.read(end - length, end, signal);
}

/** Every method fails with `recording_damaged` if the file has been modified, or belongs to another key. */
export class EncryptedVideo {
  /** In seconds. */
  readonly duration: number;
  /** The first initializes a decoder. The last has no media if it starts at the duration. */
  readonly segments: readonly Segment[];
  private readonly source: VideoSource;
  private readonly key: CryptoKey;
  private readonly context: Bytes;

  static async open(source: VideoSource, fileKey: Bytes, expectedSeconds: number, signal: AbortSignal): Promise<EncryptedVideo> {
    const key = await crypto.subtle.importKey('raw', fileKey, 'AES-GCM', false, ['decrypt']);
    const sealed = await readIndex(source, expectedSeconds, signal);
    const video = new EncryptedVideo(source, key, new Reader(await decrypt(key, utf8('sotto recording 1 index'), sealed, 'the index')));
    if (video.segments.length < 2 || video.segments.at(-1)!.to + sealed.length + footerBytes !== source.bytes) throw new Failure('recording_damaged', 'the file has the wrong size');
    return video;
  }

  private constructor(source: VideoSource, key: CryptoKey, index: Reader) {
    this.source = source;
    this.key = key;
    this.context = concat(utf8('sotto recording 1 segment'), index.take(saltBytes));
    this.duration = index.integer(4) / 1000;
    const segments: Segment[] = [];
    for (let from = 0; index.left > 0; from = segments.at(-1)!.to) segments.push({ from, to: from + index.integer(4) + overheadBytes, start: index.integer(4) / 1000 });
    this.segments = segments;
  }

  /** The size of the MP4 file. */
  get plaintextBytes(): number {
    return this.segments.at(-1)!.to - this.segments.length * overheadBytes;
  }

  /** Returns the end of a run of segments that begins at first, and has at least one and at most maxBytes. */
  measureBatch(first: number, limit: number, maxBytes: number): number {
    let end = first + 1;
    while (end < limit && this.segments[end]!.to - this.segments[first]!.from <= maxBytes) end++;
    return end;
  }

  /** Fetches the segments in [first, end) with one request, and yields each once it is authenticated. */
  async *read(first: number, end: number, signal: AbortSignal): AsyncGenerator<Bytes> {
    const base = this.segments[first]!.from;
    const data = await this.source.read(base, this.segments[end - 1]!.to, signal);
    for (let position = first; position < end; position++) {
      const { from, to } = this.segments[position]!;
      yield await decrypt(this.key, concat(this.context, integer(position, 4)), data.subarray(from - base, to - base), `segment ${position}`);
    }
  }

  /** Returns the MP4 file. */
  stream(signal: AbortSignal, progress: (fraction: number) => void): ReadableStream<Bytes> {
    let next = 0;
    return new ReadableStream({
      pull: async (controller) => {
        const end = this.measureBatch(next, this.segments.length, downloadBatchBytes);
        for await (const segment of this.read(next, end, signal)) controller.enqueue(segment);
        next = end;
        progress(this.segments[end - 1]!.to / this.segments.at(-1)!.to);
        if (end === this.segments.length) controller.close();
      },
    }, { highWaterMark: 0 });
  }
}
