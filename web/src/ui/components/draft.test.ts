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
  expect(rebaseDraft(createDraft(base, ours), current)).toEqual({ base: current, changes });
});
