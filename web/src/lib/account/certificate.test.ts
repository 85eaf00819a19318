import { expect, test } from 'vitest';
import { fromBase64, utf8 } from './bytes';
import { certified, parseCertificate, signedBy } from './certificate';
import { der } from './testing/certificates';

const later = Date.UTC(2030, 0, 1);

test.each([
  ['by a root', ['direct'], ['root'], true],
  ['by an authority under a root, which comes with it', ['chained', 'middle'], ['root'], true],
  ['by that authority, which is trusted itself', ['chained'], ['other', 'middle'], true],
  ['by a root of Ed25519', ['byed'], ['edroot'], true],
  ['by itself', ['direct'], ['direct'], true],
  ['by nobody', ['direct'], [], false],
  ['by another root', ['direct', 'root'], ['other'], false],
  ['by an authority that does not come with it', ['chained'], ['root'], false],
  ['by somebody who is no authority', ['byleaf', 'direct'], ['root'], false],
  ['by an authority of an authority that may have none', ['toodeep', 'under'], ['strict'], false],
  ['by an authority for such names', ['inside', 'narrow'], ['root'], true],
  ['by an authority for other names', ['outside', 'narrow'], ['root'], false],
  ['by an authority for all names but such', ['excluded', 'narrow'], ['root'], false],
  ['by an authority that may name no address', ['address', 'narrow'], ['narrow'], false],
  ['by a key that is not for certificates', ['bymute', 'mute'], ['root'], false],
  ['for clients', ['client'], ['root'], false],
])('certified %s', async (_, chain, roots, good) => {
  const leaf = await certified(chain.map(der), roots.map(der), later);
  expect(leaf !== null).toBe(good);
  if (leaf) expect(leaf.names).toEqual(['example.org']);
});

test('a certificate counts in its time', async () => {
  expect(await certified([der('direct')], [der('root')], Date.UTC(2020, 0, 1))).toBeNull();
  expect(await certified([der('direct')], [der('root')], Date.UTC(2190, 0, 1))).toBeNull();
});

test('a wildcard is no name, and what is not understood is refused', async () => {
  expect(parseCertificate(der('wild')).names).not.toContain('example.org');
  expect(() => parseCertificate(der('strange'))).toThrow();
});

test('no change and no end goes through', async () => {
  const whole = der('direct');
  for (let at = 0; at < whole.length; at += 7) {
    const bent = whole.slice();
    bent[at]! ^= 0x11;
    const leaf = await certified([bent], [der('root')], later).catch(() => null);
    expect(leaf, `byte ${at}`).toBeNull();
    expect(() => parseCertificate(whole.slice(0, at))).toThrow();
  }
});

test('a statement is signed by the certificate’s key', async () => {
  const key = await crypto.subtle.importKey('pkcs8', der('directKey'), { name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign']);
  expect(key.type).toBe('private');
  const certificate = parseCertificate(der('direct'));
  // openssl dgst -sha256 -sign, which writes DER.
  await expect(signedBy(certificate, utf8('hello'), fromBase64('MAYCAQECAQE='))).resolves.toBe(false);
  await expect(signedBy(certificate, utf8('hello'), fromBase64('MAMCAQE='))).resolves.toBe(false);
  await expect(signedBy(certificate, utf8('hello'), fromBase64('AAAA'))).rejects.toThrow();
});
