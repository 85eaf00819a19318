import { expect, test } from 'vitest';
import { createDraft, rebaseDraft } from './draft';

const base = { signUp: 'open', guests: true, days: 20, roles: ['member', 'admin'], claims: { name: 'cn', email: 'mail' } };

test('a draft has only what differs from its base', () => {
  expect(createDraft(base, { guests: false, days: 20, roles: ['member', 'admin'] }).changes).toEqual({ guests: false });
});

test.each([
  ['another value', { guests: false }, { signUp: 'invitation' }, { guests: false }],
  ['the same value', { days: 30 }, { days: 3650 }, { days: 30 }],
  ['the same value, to the same result', { days: 30 }, { days: 30 }, {}],
  ['another item of a list', { roles: ['member', 'admin', 'support'] }, { roles: ['member'] }, { roles: ['member', 'support'] }],
  ['a list from which the user removes', { roles: ['member'] }, { roles: ['member', 'admin', 'support'] }, { roles: ['member', 'support'] }],
  ['another member of an object', { claims: { name: 'sn', email: 'mail' } }, { claims: { name: 'cn', email: 'upn' } }, { claims: { name: 'sn', email: 'upn' } }],
])('someone else changes %s', (_, ours, theirs, changes) => {
  const current = { ...base, ...theirs };
  expect(rebaseDraft(createDraft(base, ours), current).draft).toEqual({ base: current, changes });
});

const pem = (...bodies: string[]): string => bodies.map((body) => `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----`).join('\n');

test.each([
  ['commas', '', '+44909', '+1900', '+1900, +44909'],
  ['commas', '+1, +2', '+1 +2,+3', '+2', '+2, +3'],
  ['commas', 'PCMU, PCMA', 'opus, PCMU, PCMA', 'PCMU, PCMA, G722', 'opus, PCMU, PCMA, G722'],
  ['commas', 'PCMU, PCMA', 'PCMA, PCMU', 'PCMU, PCMA, G722', 'PCMA, PCMU, G722'],
  ['spaces', 'openid', 'openid email', 'openid groups', 'openid groups email'],
  ['words', 'a.example\nb.example', 'b.example\n', 'a.example\nb.example\nc.example', 'b.example\nc.example'],
  ['lines', '', 'cn=Sales, dc=example', 'cn=Legal, dc=example', 'cn=Legal, dc=example\ncn=Sales, dc=example'],
  ['uris', '', 'https://a.example/?x=1,2', 'https://b.example/', 'https://b.example/\nhttps://a.example/?x=1,2'],
  ['pem', pem('A'), pem('A', 'B'), `${pem('C')}\n`, pem('C', 'B')],
] as const)('a list typed as %s is merged by item: %j, %j, %j', (format, before, ours, theirs, merged) => {
  const { draft, replaced } = rebaseDraft(createDraft<{ list: string }>({ list: before }, { list: ours }), { list: theirs }, { list: format });
  expect([draft.changes.list, replaced]).toEqual([merged, []]);
});

test.each([
  [{ days: 30, guests: false }, { days: 40, signUp: 'invitation' }, ['days']],
  [{ days: 30 }, { days: 30 }, []],
  [{ roles: ['member'] }, { roles: ['admin', 'member', 'support'] }, []],
  [{ claims: { name: 'sn', email: 'mail' } }, { claims: { name: 'cn', email: 'upn' } }, []],
  [{ claims: { name: 'sn', email: 'mail' } }, { claims: { name: 'uid', email: 'mail' } }, ['claims']],
])('%j over %j replaces %j', (ours, theirs, replaced) => {
  expect(rebaseDraft(createDraft(base, ours), { ...base, ...theirs }).replaced).toEqual(replaced);
});
