import { expect, test } from 'vitest';
import { createSecret, formatAddress, parseSenders } from './address';

test('an address has the space in base32', () => {
  expect(formatAddress('00010203-0405-0607-0809-0a0b0c0d0e0f', 's', 'example.org')).toBe('aaaqeayeaudaocajbifqydiob4.s@example.org');
  expect(createSecret()).toMatch(/^[a-z2-7]{26}$/);
});

test.each([
  ['Ann@Example.org\nexample.com, *@example.net;*', 'ann@example.org @example.com @example.net *', undefined],
  ['"Lee, Ann" <ann@example.org>; Bob B <bob@example.org>', 'ann@example.org bob@example.org', undefined],
  ['ann@example.org 山田 <y@example.jp>、ｚ＠example.jp', 'ann@example.org y@example.jp z@example.jp', undefined],
  ['ann @example.org', 'ann @example.org', 'ann'],
  ['@*.example.org', '@*.example.org', '@*.example.org'],
])('senders: %s', (typed, senders, refused) => expect(parseSenders(typed)).toEqual({ senders, refused }));
