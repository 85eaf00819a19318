import { expect, test } from 'vitest';
import { extractCredential } from './credential';

test.each([
  [' ko_abc234\r\n', 'ko_abc234'],
  ['officer-key: ko_abc234;', 'ko_abc234'],
  ['\ufeffBEGIN SOTTO RECOVERY KIT\nbackup-to: /mnt/ko_b;\nseal-key: s;\nofficer-key: ko_abc\n  234;\nchecksum: 1;', 'ko_abc234'],
  ['BEGIN SOTTO RECOVERY KIT\nbackup-to: /mnt/ko_b;\nseal-key: s;', null],
  ['', null],
])('extractCredential(%j)', (text, credential) => {
  expect(extractCredential(text)).toBe(credential);
});
