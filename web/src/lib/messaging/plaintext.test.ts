// Any member can write any plaintext.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { utf8 } from '../account/bytes';
import type { Backend } from './backend';
import { Directory } from './directory';
import { decodePlaintext } from './envelope';
import { decryptMessage } from './message';
import type { Services } from './services';

interface Case { name: string; plaintext: string; text: string | null; files: string[] }

const cases = JSON.parse(readFileSync(new URL('../../../../client/messaging/envelope/testdata/plaintexts.json', import.meta.url), 'utf8')) as Case[];

test.each(cases)('reads $name as the plaintext services do', async ({ plaintext, text, files }) => {
  const keyring = { open: async () => decodePlaintext(utf8(plaintext)) } as unknown as Backend['keyring'];
  const { content } = await decryptMessage(keyring, '', { sequence: 1, version: 1, id: '', kind: 'text', sender: '', created: '', content: { key: '', data: '' } });
  expect([content?.text ?? null, content?.files?.map(({ name }) => name) ?? []]).toEqual([text, files]);
});

test('refuses nesting that the plaintext services cannot decode', () => {
  const nested = '['.repeat(20_000) + ']'.repeat(20_000);
  expect(decodePlaintext(utf8(`{"a":${nested},"a":1,"text":"hidden"}`))).toBeNull();
  const text = `\\"${nested}`;
  expect(decodePlaintext(utf8(JSON.stringify({ text })))).toEqual({ text });
});

test('an oversized mention is not looked up', async () => {
  const requested: string[] = [];
  const lookUpPeople = async (ids: string[]): Promise<never[]> => (requested.push(...ids), []);
  const directory = new Directory({ backend: { account: 'u1@x.org', agent: { lookUpPeople } }, changed() {} } as unknown as Services);
  const oversized = `${'a'.repeat(60_000)}@x.org`;
  await directory.lookUp(oversized, 'u2@x.org');
  expect([requested, directory.get(oversized)]).toEqual([['u2'], null]);
});

test('mentions of many domains cause few lookups', async () => {
  const requests: string[][] = [];
  const lookUpPeople = async (ids: string[]): Promise<never[]> => (requests.push(ids), []);
  const directory = new Directory({ backend: { account: 'u1@x.org', agent: { lookUpPeople } }, changed() {} } as unknown as Services);
  for (let i = 0; i < 5000; i++) directory.get(`a@d${i}`);
  directory.get('u2@x.org');
  await expect.poll(() => requests.flat().length, { timeout: 30_000 }).toBe(5001);
  expect(requests.length).toBeLessThan(50);
  expect(requests).toContainEqual(['u2']);
});
