// Decrypts the video of a recording (docs/reference/recording-format.md#video) for the server entry.

const overheadBytes = 12 + 16; // nonce and tag
const saltBytes = 16;

/** Returns the MP4 file. It rejects unless every segment is authentic and in its place. */
export async function decryptVideo(file: Blob, fileKey: Uint8Array<ArrayBuffer>): Promise<Blob> {
  const key = await crypto.subtle.importKey('raw', fileKey, 'AES-GCM', false, ['decrypt']);
  const read = (offset: number, length: number) => {
    if (offset < 0 || offset + length > file.size) throw new RangeError('beyond the file');
    return file.slice(offset, offset + length).arrayBuffer();
  };
  const open = async (offset: number, length: number, label: string, ...context: number[]) => {
    const sealed = await read(offset, length);
    const additionalData = Uint8Array.of(...new TextEncoder().encode(`sotto recording 1 ${label}`), ...context);
    return crypto.subtle.decrypt({ name: 'AES-GCM', iv: sealed.slice(0, 12), additionalData }, key, sealed.slice(12));
  };
  const indexBytes = new DataView(await read(file.size - 4, 4)).getUint32(0);
  const indexOffset = file.size - 4 - indexBytes;
  const index = new DataView(await open(indexOffset, indexBytes, 'index'));
  const salt = new Uint8Array(index.buffer, 0, saltBytes);
  const segments: Blob[] = [];
  let offset = 0;
  for (let entry = saltBytes + 4; entry < index.byteLength; entry += 8) {
    const length = index.getUint32(entry) + overheadBytes;
    const position = [24, 16, 8, 0].map((shift) => (segments.length >>> shift) & 0xff);
    segments.push(new Blob([await open(offset, length, 'segment', ...salt, ...position)]));
    offset += length;
  }
  if (offset !== indexOffset) throw new RangeError('bytes that the index does not cover');
  return new Blob(segments, { type: 'video/mp4' });
}
