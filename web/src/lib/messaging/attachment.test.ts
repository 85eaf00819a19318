import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fromBase64 } from '../account/bytes';
import { chunkBytes, createStoredFile, openChunk, parseAttachments, sanitizeName, sealChunk } from './attachment';
import type { StoredFile } from './attachment';
import { measureJpeg } from './preview';

test('opens the vectors of the reference', async () => {
  const text = readFileSync(new URL('../../../../client/messaging/envelope/testdata/chunks.json', import.meta.url), 'utf8');
  const vectors = JSON.parse(text) as { blob: StoredFile; index: number; plaintext: string; data: string }[];
  expect(vectors).toHaveLength(3);
  for (const { blob, index, plaintext, data } of vectors) expect(await openChunk(blob, index, fromBase64(data))).toEqual(fromBase64(plaintext));
});

test('a chunk opens only whole, in its place', async () => {
  const file = createStoredFile(2 * chunkBytes);
  const data = await sealChunk(file, 0, new Uint8Array(chunkBytes));
  expect((await openChunk(file, 0, data)).length).toBe(chunkBytes);
  const short = await sealChunk(file, 0, new Uint8Array(1));
  for (const open of [
    () => openChunk(file, 1, data), () => openChunk({ ...file, size: chunkBytes }, 0, data), () => openChunk({ ...file, id: '0'.repeat(32) }, 0, data),
    () => openChunk(file, 0, data.subarray(0, -1)), () => openChunk(file, 0, new Uint8Array()), () => openChunk(file, 0, short),
  ]) await expect(open()).rejects.toMatchObject({ code: 'file_damaged' });
});

test('malformed files and previews are omitted', () => {
  const file = { ...createStoredFile(5), name: 'a.txt' };
  const malformed = [null, 'a', { ...file, id: '../../members' }, { ...file, key: 'AAAA' }, { ...file, size: -1 }, { ...file, size: 2 ** 31 + 1 }, { ...file, name: 7 }];
  expect(parseAttachments([...malformed, { ...file, preview: { ...file, width: 9999, height: 1 } }])).toEqual([file]);
  expect(parseAttachments(Array(11).fill(file))).toHaveLength(10);
  expect(parseAttachments({ length: 1 })).toEqual([]);
});

test('a name cannot disguise its extension or leave a directory', () => {
  expect(['photo\u202egpj.exe', '../a\\b\r\n.txt', '..', '', '議事録 👩‍💻.pdf'].map(sanitizeName)).toEqual(['photo_gpj.exe', '.._a_b__.txt', 'file', 'file', '議事録 👩‍💻.pdf']);
  expect(sanitizeName(`${'a'.repeat(999)}.exe`)).toMatch(/^a{234}…a{16}\.exe$/);
});

test('only the first frame header of a JPEG image is believed', () => {
  const frame = [0xff, 0xc0, 0, 17, 8, 0x12, 0x34, 0, 7];
  const image = Uint8Array.of(0xff, 0xd8, 0xff, 0xe0, 0, 11, 0xff, 0xc0, 0, 17, 8, 0, 1, 0, 1, ...frame);
  expect(measureJpeg(image)).toEqual({ width: 7, height: 0x1234 });
  for (let length = 0; length < image.length; length++) expect(measureJpeg(image.subarray(0, length))).toBeNull();
  expect(measureJpeg(Uint8Array.of(0xff, 0xd8, 0xff, 0x01, 0, 2, ...frame))).toBeNull();
  expect(measureJpeg(new TextEncoder().encode('<svg xmlns="http://www.w3.org/2000/svg"/>'))).toBeNull();
});
