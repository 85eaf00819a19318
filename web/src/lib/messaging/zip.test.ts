import { inflateRawSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { toEntryName } from './export';
import { toStream, writeZip } from './zip';

async function* iterate<T>(...items: (T | Error)[]): AsyncGenerator<T> {
  for (const item of items) {
    if (item instanceof Error) throw item;
    yield item;
  }
}

const write = (...chunks: (Bytes | Error)[]): Promise<ArrayBuffer> =>
  new Response(toStream(writeZip(iterate({ name: 'a', content: iterate(...chunks) }), new Date()))).arrayBuffer();

test('an entry has the checksum and sizes of its content', async () => {
  const archive = Buffer.from(await write(utf8('1234'), utf8(''), utf8('56789')));
  const record = archive.subarray(archive.readUInt32LE(archive.length - 6));
  expect([record.readUInt32LE(0), record.readUInt32LE(16), record.readUInt32LE(24)]).toEqual([0x02014b50, 0xcbf43926, 9]);
  expect(String(inflateRawSync(archive.subarray(31, 31 + record.readUInt32LE(20))))).toBe('123456789');
});

test('an error of the content fails the archive', async () => {
  await expect(write(utf8('1'), new Error('offline'))).rejects.toThrow('offline');
});

test('the name of an entry is one path element', () => {
  expect(['../../etc/passwd', 'C:\\a b.txt.', '議事録.pdf'].map(toEntryName)).toEqual(['____etc_passwd', 'C__a_b.txt', '議事録.pdf']);
  expect(toEntryName(`${'𠮷'.repeat(60)}.pdf`)).toBe(`${'𠮷'.repeat(46)}.pdf`);
});
