// Writes a ZIP archive as a stream (PKWARE APPNOTE 6.3). An entry is smaller than 4 GiB; the archive
// uses ZIP64 if it exceeds that, or 65534 entries.

import { concat, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { Failure } from '../api';

export interface ZipEntry {
  readonly name: string;
  /** It is read to its end before the next entry is requested. */
  readonly content: AsyncIterable<Bytes>;
}

const max16 = 0xffff;
const max32 = 0xffffffff;
const deflateVersion = 20;
const zip64Version = 45;
const deflateMethod = 8;
const descriptorAndUtf8Flags = 0x0808;

let crcTable: Int32Array | undefined;

function updateCrc(crc: number, data: Bytes): number {
  const table = crcTable ??= Int32Array.from({ length: 256 }, (_, byte) => {
    for (let bit = 0; bit < 8; bit++) byte = (byte >>> 1) ^ (byte & 1 ? 0xedb88320 : 0);
    return byte;
  });
  let state = ~crc;
  for (let i = 0; i < data.length; i++) state = (state >>> 8) ^ table[(state ^ data[i]!) & 0xff]!;
  return ~state >>> 0;
}

/** Encodes integers of one size in little-endian order. */
const encode = (size: 2 | 4 | 8, ...values: number[]): Bytes =>
  Uint8Array.from(values.flatMap((value) => Array.from({ length: size }, (_, i) => Math.floor(value / 256 ** i) % 256)));

/** Pulls from the iterable only as the stream is read. */
export function toStream(chunks: AsyncIterable<Bytes>): ReadableStream<Bytes> {
  const iterator = chunks[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      const next = await iterator.next();
      if (next.done) controller.close();
      else controller.enqueue(next.value);
    },
    cancel: () => void iterator.return?.().catch(() => undefined),
  }, { highWaterMark: 0 });
}

/** Safari's streams are not iterable. */
export async function* readStream(stream: ReadableStream<Bytes>): AsyncGenerator<Bytes> {
  const reader = stream.getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    reader.cancel().catch(() => undefined); // a stream that has failed reports its error again
  }
}

export async function* writeZip(entries: AsyncIterable<ZipEntry>, modified: Date): AsyncGenerator<Bytes> {
  const time = (modified.getHours() << 11) | (modified.getMinutes() << 5) | (modified.getSeconds() >> 1);
  const date = (Math.max(0, modified.getFullYear() - 1980) << 9) | ((modified.getMonth() + 1) << 5) | modified.getDate();
  const common = encode(2, descriptorAndUtf8Flags, deflateMethod, time, date);
  const directory: Bytes[] = [];
  let offset = 0;
  for await (const entry of entries) {
    const name = utf8(entry.name);
    const header = concat(encode(4, 0x04034b50), encode(2, deflateVersion), common, encode(4, 0, 0, 0), encode(2, name.length, 0), name);
    yield header;
    let [crc, size, compressed] = [0, 0, 0];
    const measure = async function* (): AsyncGenerator<Bytes> {
      for await (const chunk of entry.content) {
        crc = updateCrc(crc, chunk);
        size += chunk.length;
        if (chunk.length > 0) yield chunk;
      }
    };
    for await (const chunk of readStream(toStream(measure()).pipeThrough(new CompressionStream('deflate-raw')))) {
      compressed += chunk.length;
      yield chunk;
    }
    if (Math.max(size, compressed) >= max32) throw new Failure('too_large', 'an entry of the archive exceeds 4 GiB');
    const descriptor = encode(4, 0x08074b50, crc, compressed, size);
    yield descriptor;
    const extra = offset >= max32 ? concat(encode(2, 1, 8), encode(8, offset)) : new Uint8Array();
    const version = extra.length > 0 ? zip64Version : deflateVersion;
    directory.push(concat(encode(4, 0x02014b50), encode(2, version, version), common, encode(4, crc, compressed, size),
      encode(2, name.length, extra.length, 0, 0, 0), encode(4, 0, Math.min(offset, max32)), name, extra));
    offset += header.length + compressed + descriptor.length;
  }
  yield* directory;
  yield encodeEnd(directory.length, directory.reduce((sum, record) => sum + record.length, 0), offset);
}

/** The records that follow a central directory of `size` bytes at `offset`. */
function encodeEnd(count: number, size: number, offset: number): Bytes {
  const short = Math.min(count, max16);
  const end = concat(encode(4, 0x06054b50), encode(2, 0, 0, short, short), encode(4, Math.min(size, max32), Math.min(offset, max32)), encode(2, 0));
  if (count < max16 && size < max32 && offset < max32) return end;
  return concat(encode(4, 0x06064b50), encode(8, 44), encode(2, zip64Version, zip64Version), encode(4, 0, 0), encode(8, count, count, size, offset),
    encode(4, 0x07064b50, 0), encode(8, offset + size), encode(4, 1), end);
}
