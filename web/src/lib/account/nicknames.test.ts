import { expect, test } from 'vitest';
import type { Account } from './account';
import { fetchNicknames, saveNickname } from './nicknames';

test('a nickname decrypts only for its own device', async () => {
  const key = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
  let stored: unknown;
  const callIdentity = (method: string, _path: string, body: unknown) => {
    if (method === 'PUT') stored = body;
    return Promise.resolve({ nicknames: { laptop: stored, phone: stored } });
  };
  const keys = { createKeys: () => Promise.resolve([{ key, uri: 'kms://example.org/keys/1' }]), key: () => Promise.resolve({ key }) };
  const account = { do: { callIdentity }, keys } as unknown as Account;
  await saveNickname(account, 'laptop', 'Work');
  expect(Object.fromEntries(await fetchNicknames(account))).toEqual({ laptop: 'Work', phone: null });
});
