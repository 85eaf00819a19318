import { expect, test } from 'vitest';
import type { MemberIdentity } from '../../../lib/e2ee/status';
import type { State } from '../../../lib/meeting/state';
import { isNonMember } from './membership';

const ann: MemberIdentity = { state: 'verified', name: 'Ann', email: 'ann@example.org', organization: 'example.org', account: 'u_ann@example.org' };

function isMarked(space: string, identity: MemberIdentity | undefined, unlisted: string[] | null, nonMember = false): boolean {
  const state = { door: { space }, people: [{ id: 'p', nonMember }], encryption: { mode: 'encrypted', members: [{ participant: 'p', name: 'Ann', identity }] } };
  return isNonMember(state as unknown as State, unlisted, 'p');
}

test('members, and the participants of other rooms, have no mark', () => {
  expect(isMarked('s', ann, [])).toBe(false);
  expect(isMarked('s', { state: 'checking' }, [])).toBe(false);
  expect(isMarked('', undefined, null)).toBe(false);
});

test('the node can add a mark', () => {
  expect(isMarked('s', ann, null, true)).toBe(true);
});

test('a key holder who is no verified member is marked, whatever the node says', () => {
  expect(isMarked('s', undefined, null)).toBe(true);
  expect(isMarked('s', { state: 'unverified' }, [])).toBe(true);
  expect(isMarked('', ann, ['u_ann@example.org'])).toBe(true);
});
