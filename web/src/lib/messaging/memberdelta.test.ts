import { expect, test } from 'vitest';
import type { Authorization, MemberQuery } from '../account/kms';
import { computeDigest, fetchDelta } from './memberdelta';

const toMember = (name: string) => ({ account: `${name.toLowerCase()}@x`, moderator: name < 'a', addedBy: '' });

// A capital letter is a moderator.
function createKms(names: string, hasDigest = true) {
  const members = [...names].map(toMember);
  const all = members.map(({ account, moderator }, i) => ({ authId: account, role: moderator ? 'moderator' : 'participant', createDate: new Date(i).toJSON() }) as Authorization);
  const kms = {
    sent: 0,
    accountOf: ({ authId }: Authorization) => authId,
    async queryResource({ authIds, count = 0 }: MemberQuery) {
      const authorizations = authIds ? all.filter(({ authId }) => authIds.includes(authId)) : all.toSorted((a, b) => a.role.localeCompare(b.role)).slice(0, count);
      kms.sent += authorizations.length;
      return { uri: '', keyUris: [], authorizations, ...(hasDigest && { memberDigest: await computeDigest(members) }) };
    },
  };
  return kms;
}

const copy = [...'Abcdefghij'].map(toMember);

test('the digest is that of the servers', async () => {
  expect(await computeDigest([...'bA'].map(toMember))).toBe('aa78a5384c552d944b94f2cd2212bb29');
});

test.each([
  ['no change', 'Abcdefghij', '', 0], ['an addition', 'Abcdefghijk', 'k', 1], ['a removal', 'Abdefghij', 'c', 0],
  ['a return', 'Abdefghijc', 'c', 1], ['a promotion', 'AbcdefghiJ', '', 5], ['a successor', 'Bcdefghij', 'a', 4],
])('%s costs only its own authorizations', async (_, names, changed, sent) => {
  const kms = createKms(names);
  expect((await fetchDelta(copy, [...changed].map((name) => `${name}@x`), kms))?.members).toEqual([...names].map(toMember));
  expect(kms.sent).toBe(sent);
});

test('a change without a record, and a KMS without a digest, need the whole list', async () => {
  expect(await fetchDelta(copy, [], createKms('Abcdefghik'))).toBeNull();
  expect(await fetchDelta(copy, [], createKms('Abcdefghij', false))).toBeNull();
});

test('a large list takes its changes in batches, and asks for one digest', async () => {
  const all = Array.from({ length: 1450 }, (_, i) => toMember(`m${i}`));
  const queries: [number, boolean][] = [];
  const delta = await fetchDelta(all.slice(0, 1200), all.slice(1200).map(({ account }) => account), {
    accountOf: ({ authId }) => authId,
    async queryResource({ authIds = [], digest }) {
      queries.push([authIds.length, digest === true]);
      const authorizations = authIds.map((authId) => ({ authId, role: 'participant', createDate: new Date(0).toJSON() }) as Authorization);
      return { uri: '', keyUris: [], authorizations, ...(digest && { memberDigest: await computeDigest(all) }) };
    },
  }, true);
  expect(delta?.members).toEqual(all);
  expect(queries).toEqual([[200, false], [50, true]]);
});
