import { expect, test } from 'vitest';
import { formatUserAddress, formatXmppAccount, parseXmppAccount } from './xmpp';

test.each([
  [' xmpp:Bob@Example.NET./phone ', 'bob@example.net', 'x_bob:40example.net@xmpp.invalid'],
  ['ｂｏｂ＠example.net', 'bob@example.net', 'x_bob:40example.net@xmpp.invalid'],
  ['a+b~%@example.net', 'a+b~%@example.net', 'x_a:2bb:7e:25:40example.net@xmpp.invalid'],
  ['花@example.net', '花@example.net', 'x_:e8:8a:b1:40example.net@xmpp.invalid'],
])('%s has the same account as in Go', (typed, address, account) => {
  expect(formatXmppAccount(typed)).toBe(account);
  expect(parseXmppAccount(account)).toBe(address);
});

test('malformed addresses and accounts are refused', () => {
  for (const typed of ['', 'example.net', 'a b@example.net', 'a@b@c', '\ud800@c', `${'a'.repeat(250)}@c`]) expect(formatXmppAccount(typed)).toBe('');
  for (const account of ['u_abc@example.org', 'x_:ff:40c@xmpp.invalid', 'x_:62:40c@xmpp.invalid', 'x_:e2:80:aea:40c@xmpp.invalid']) expect(parseXmppAccount(account)).toBe('');
});

test.each([
  ['alice@example.org', 'alice'], ["o'neil@example.org", 'o\\27neil'], ['alice@example.com', 'alice\\40example.com'],
])('the user %s has the same address as in Go', (email, local) => {
  expect(formatUserAddress(email, 'sotto.example.org', 'example.org')).toBe(`${local}@sotto.example.org`);
});
