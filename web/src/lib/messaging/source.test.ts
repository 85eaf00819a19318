import { expect, test } from 'vitest';
import { deriveContentKey, seal } from './envelope';
import type { Context } from './envelope';
import { Keyring } from './keyring';
import { decryptMessage } from './message';
import { restrictPlaintext } from './source';

const [source, member] = ['src_aaaaaaaaaaaaaaaa@example.org', 'u_a@example.org'];
const id = '00000000-0000-4000-8000-000000000001';
const posted: Context = { purpose: 'message', resource: `kms://example.org/resources/${id}`, key: `kms://example.org/keys/${id}`, sender: source, message: 'm' };
const plaintext = { text: 'a', username: 'ci', meeting: 'https://m', webhook: { name: 'forged' } };

async function encrypt(userId: string, context: Context) {
  const key = await crypto.subtle.importKey('raw', new Uint8Array(32), 'HKDF', false, ['deriveKey']);
  const keyring = new Keyring(async () => ({ derivationKey: async () => ({ resourceUri: posted.resource, key, origin: { userId, clientId: 'Alerts' } }) }));
  return { keyring, content: { key: context.key, data: await seal(await deriveContentKey(key), context, plaintext) } };
}

async function readMessageOf(sender: string) {
  const { keyring, content } = await encrypt(sender, { ...posted, sender });
  return decryptMessage(keyring, posted.resource, { sequence: 1, version: 1, id: 'm', kind: 'text', sender, created: '', content });
}

test('only the KMS names a webhook, whose message has nothing but text', async () => {
  const { content, webhook } = await readMessageOf(source);
  expect({ content, webhook }).toEqual({ content: { text: 'a', mentions: [] }, webhook: { name: 'Alerts', username: 'ci' } });
  expect((await readMessageOf(member)).webhook).toBeUndefined();
});

test.each<[string, Partial<Context>]>([
  [source, { sender: member }], [source, { sender: 'src_bbbbbbbbbbbbbbbb@example.org' }], [source, { revision: 1 }], [source, { thread: 1 }],
  [source, { purpose: 'title' }], [source, { purpose: 'reactions' }], [member, {}],
])('a key of %s is refused for %o', async (userId, change) => {
  const context = { ...posted, ...change };
  const { keyring, content } = await encrypt(userId, context);
  expect(await keyring.open(context, content)).toBeNull();
  await expect(keyring.seal(context, plaintext)).rejects.toThrow();
});

test('only the KMS tells mail from a webhook', () => {
  const files = [{ name: 'a' }];
  expect(restrictPlaintext({ text: 'a', files, mail: true }, { userId: source, clientId: 'Inbox' })).toEqual({ text: 'a', webhook: { name: 'Inbox' } });
  expect(restrictPlaintext({ text: 'a', files }, { userId: source, clientId: 'Inbox ' })).toEqual({ text: 'a', files, webhook: { name: 'Inbox', mail: true } });
});
