// Row TD3: content is encrypted in the client, in the format of the Go client.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fromBase64 } from '../account/bytes';
import { Failure } from '../api';
import { deriveContentKey, measureSealed, open, seal } from './envelope';
import type { Context } from './envelope';
import { Keyring } from './keyring';
import { checkContent, decryptMessage } from './message';

interface Vector { key: string; context: Required<Context>; content: object; data: string }

const vectors = JSON.parse(readFileSync(new URL('../../../../client/messaging/envelope/testdata/vectors.json', import.meta.url), 'utf8')) as Vector[];
const first = vectors[0]!;
const importKey = (key: string): Promise<CryptoKey> => crypto.subtle.importKey('raw', fromBase64(key), 'HKDF', false, ['deriveKey']);
const keyringOf = (resourceUri: string): Keyring => {
  const kms = { derivationKey: async () => ({ resourceUri, key: await importKey(first.key) }) };
  return new Keyring(async () => kms);
};

test('opens the vectors of the Go client', async () => {
  expect(vectors.map((v) => v.context.purpose)).toEqual(expect.arrayContaining(['message', 'title', 'reactions']));
  for (const { key, context, content, data } of vectors) {
    expect(await open(await deriveContentKey(await importKey(key)), context, data)).toEqual(content);
  }
});

test('a ciphertext opens in no other context', async () => {
  const key = await deriveContentKey(await importKey(first.key));
  const changes: Partial<Context>[] = [{ purpose: 'title' }, { resource: 'x' }, { key: 'x' }, { sender: 'x' }, { message: 'x' }, { thread: 4 }, { revision: 0 }];
  for (const change of changes) expect(await open(key, { ...first.context, ...change }, first.data)).toBeNull();
  for (const data of ['', '!', first.data.slice(0, -4)]) expect(await open(key, first.context, data)).toBeNull();
});

test('pads to 128 bytes, and refuses what the appliance would', async () => {
  const data = await seal(await deriveContentKey(await importKey(first.key)), first.context, { text: 'a' });
  expect([fromBase64(data).length, measureSealed({ text: 'a' })]).toEqual([156, 156]);
  checkContent({ text: 'a'.repeat(65_397) });
  expect(() => checkContent({ text: 'a'.repeat(65_398) })).toThrow(/at most/);
});

test('a key of another space or organization is not used', async () => {
  const sealed = { key: first.context.key, data: first.data };
  expect(await keyringOf(first.context.resource).open(first.context, sealed)).toEqual(first.content);
  expect(await keyringOf('kms://example.org/resources/other').open(first.context, sealed)).toBeNull();
  await expect(keyringOf('kms://example.org/resources/other').seal(first.context, {})).rejects.toThrow(/does not release/);
  await expect(keyringOf(first.context.resource).seal({ ...first.context, key: sealed.key.replace('.org', '.net') }, {})).rejects.toThrow(/does not release/);
});

test('a withheld key makes content unreadable, and an outage does not', async () => {
  const failing = (code: string): Keyring => new Keyring(async () => ({ derivationKey: () => Promise.reject(new Failure(code)) }));
  const sealed = { key: first.context.key, data: first.data };
  expect(await failing('forbidden').open(first.context, sealed)).toBeNull();
  await expect(failing('network').open(first.context, sealed)).rejects.toThrow('network');
});

test('malformed plaintext is unreadable or ignored', async () => {
  const { resource, sender, message: id } = first.context;
  const keyring = keyringOf(resource);
  const decrypt = async (content: object) => decryptMessage(keyring, resource, {
    sequence: 1, version: 1, id, kind: 'text', sender, created: '2026-01-01T00:00:00Z',
    content: await keyring.seal({ ...first.context, thread: 0, revision: 0 }, content),
  });
  for (const content of [[], { text: 7 }]) expect(await decrypt(content)).toMatchObject({ unreadable: true, content: null });
  expect((await decrypt({ text: 'a', mentions: [1, 'b'], meeting: {}, later: true })).content).toEqual({ text: 'a', mentions: ['b'] });
});
