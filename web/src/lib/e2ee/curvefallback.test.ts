import { expect, test, vi } from 'vitest';
import { utf8 } from '../account/bytes';
import { ed25519 } from '../ed25519fallback';
import { loadMls } from './tsmls';

test('members with and without the curves in WebCrypto share a group', async () => {
  const native = await loadMls();
  vi.resetModules();
  const generateKey = vi.spyOn(crypto.subtle, 'generateKey').mockRejectedValue(new DOMException('', 'NotSupportedError'));
  const fallback = await (await import('./tsmls')).loadMls();
  const [ann, cy] = await Promise.all([fallback.newApplicant(async () => utf8('ann')), fallback.newApplicant(async () => utf8('cy'))]);
  generateKey.mockRestore();
  const ben = await native.newApplicant(async () => utf8('ben'));

  const first = await (await ann.createGroup(utf8('group'))).commit([], [ben.keyPackage]);
  const replacement = await (await ben.join(first.welcome!)).commit([0], [cy.keyPackage]);
  const byFallback = await (await cy.join(replacement.welcome!)).commit([], []);
  const byNative = await (await replacement.next.process(byFallback.commit)).commit([], []);
  expect((await byFallback.next.process(byNative.commit)).authenticator).toEqual(byNative.next.authenticator);
});

test('the fallback refuses the signature of another message', async () => {
  const { publicKey, signKey } = await ed25519.keygen();
  expect(await ed25519.verify(publicKey, utf8('no'), await ed25519.sign(signKey, utf8('yes')))).toBe(false);
});
