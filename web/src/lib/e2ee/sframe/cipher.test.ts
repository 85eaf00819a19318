import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { requireShared } from '../../testing/require';
import { decodeHex } from './bytes';
import { encodeHeader, importBaseKey, parseHeader } from './cipher';
import { runSelfTest } from './selftest';

test('the known-answer test passes', async () => {
  expect(await runSelfTest()).toBe(true);
});

test("headers match the working group's vectors", (context) => {
  const vectors = requireShared(context, 'vectors/sframe/test-vectors.json', 'copy it from the directory test-vectors of github.com/sframe-wg/sframe');
  const { header } = JSON.parse(readFileSync(vectors, 'utf8')) as { header: { kid: number; ctr: number; encoded: string }[] };
  expect(header.length).toBeGreaterThan(0);
  for (const { kid, ctr, encoded } of header) {
    const bytes = decodeHex(encoded);
    const safe = Number.isSafeInteger(kid) && Number.isSafeInteger(ctr);
    expect(parseHeader(bytes)).toEqual(safe ? { kid, counter: ctr, length: bytes.length } : null);
    expect(parseHeader(bytes.subarray(0, -1))).toBeNull();
    if (safe) expect(encodeHeader(kid, ctr)).toEqual(bytes);
  }
});

test('an imported base key is zeroized and not extractable', async () => {
  const raw = new Uint8Array(16).fill(7);
  expect((await importBaseKey(raw)).extractable).toBe(false);
  expect(raw).toEqual(new Uint8Array(16));
});
