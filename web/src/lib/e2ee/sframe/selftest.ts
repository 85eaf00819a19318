import { decodeHex } from './bytes';
import { FrameKey, importBaseKey, parseHeader } from './cipher';

/** Encrypts and decrypts the test vector of cipher suite 4 (RFC 9605 Appendix C.3). */
export async function runSelfTest(): Promise<boolean> {
  const metadata = new TextEncoder().encode('IETF SFrame WG');
  const plaintext = new TextEncoder().encode('draft-ietf-sframe-enc');
  const expected = decodeHex('9901234567b7412c2513a1b66dbb48841bbaf17f598751176ad847681a69c6d0b091c07018ce4adb34eb');
  const key = await FrameKey.derive(await importBaseKey(decodeHex('000102030405060708090a0b0c0d0e0f')), 0x123);
  const header = parseHeader(expected);
  return header !== null
    && (await key.encrypt(0x4567, metadata, plaintext)).join() === expected.join()
    && (await key.decrypt(header, metadata, expected))?.join() === plaintext.join()
    && await key.decrypt(header, plaintext, expected) === null;
}
