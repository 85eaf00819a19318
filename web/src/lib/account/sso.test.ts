import assert from 'node:assert/strict';
import { gunzipSync } from 'node:zlib';
import { test } from 'vitest';
import { encodeMetadata, readProviderResponse, splitResponse } from './sso';

test('a response is found in the fragment or the query, and an invitation is none', () => {
  const read = (rest: string): string | undefined => readProviderResponse(new URL(`https://example.org/${rest}`))?.toString();
  assert.equal(read('#code=a&state=b'), 'code=a&state=b');
  assert.equal(read('?error=access_denied&state=b'), 'error=access_denied&state=b');
  assert.equal(read('#SAMLResponse=abc'), 'SAMLResponse=abc');
  assert.equal(read('#email=a&code=b'), undefined);
});

test('a large response is split into parts that fit a request', () => {
  const parts = splitResponse('f', 'x'.repeat(96_001));
  assert.deepEqual(parts.map(({ part, response }) => [part, response.length]), [[0, 48_000], [1, 48_000], [2, 1]]);
  assert.throws(() => splitResponse('f', 'x'.repeat(12 * 48_000 + 1)), { code: 'sso_refused' });
});

test('metadata is sent compressed', async () => {
  assert.equal(gunzipSync(Buffer.from(await encodeMetadata(new Blob(['<é/>'])), 'base64')).toString(), '<é/>');
});
