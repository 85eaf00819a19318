import { afterEach, expect, test, vi } from 'vitest';
import { hex, utf8 } from '../account/bytes';
import { loadSuite } from './suite';
import { loadMls } from './tsmls';

afterEach(() => void vi.restoreAllMocks());

/** Imitates older Firefox, which cannot export an X25519 key that it has imported from PKCS #8. */
function refuseExportOfImportedKeys(): void {
  const importKey = vi.spyOn(crypto.subtle, 'importKey');
  const exportKey = crypto.subtle.exportKey.bind(crypto.subtle);
  vi.spyOn(crypto.subtle, 'exportKey').mockImplementation(async (format, key) => {
    if (key.type === 'private' && importKey.mock.settledResults.some(({ value }) => value === key)) throw new DOMException('', 'OperationError');
    return exportKey(format, key);
  });
}

test('derives the key pair of RFC 9180 A.1.1', async () => {
  const { hpke } = await loadSuite();
  const { privateKey, publicKey } = await hpke.deriveKeyPair(Uint8Array.from(Buffer.from('7268600d403fce431561aef583ee1613527cff655c1343f29812e66706df3234', 'hex')));
  expect(hex(await hpke.exportPrivateKey(privateKey))).toBe('52c4a758a802cd8b936eceea314432798d5baf2d7e9235dc084ab1b9cfa2f736');
  expect(hex(await hpke.exportPublicKey(publicKey))).toBe('37fda3567bdbd628e88668c3c8d7e97d1d1253b6d4ea6d44c150f741f1bf4431');
});

test('a browser that cannot export imported keys makes, joins by and processes commits with a path', async () => {
  refuseExportOfImportedKeys();
  const mls = await loadMls();
  const newApplicant = (name: string) => mls.newApplicant(async () => utf8(name));
  const [ann, ben, cy] = await Promise.all([newApplicant('ann'), newApplicant('ben'), newApplicant('cy')]);
  const first = await (await ann.createGroup(utf8('group'))).commit([], [ben.keyPackage]);
  const replacement = await first.next.commit([1], [cy.keyPackage]);
  const refresh = await (await cy.join(replacement.welcome!)).commit([], []);
  expect((await replacement.next.process(refresh.commit)).authenticator).toEqual(refresh.next.authenticator);
});
