import type { ClientState, RatchetTree } from 'ts-mls';
import { deriveSecret } from 'ts-mls/crypto/kdf.js';
import { initializeEpoch } from 'ts-mls/keySchedule.js';
import { generateKeyPackage } from 'ts-mls/keyPackage.js';
import { defaultLifetime } from 'ts-mls/lifetime.js';
import { encodeMlsMessage } from 'ts-mls/message.js';
import { getCommitSecret } from 'ts-mls/pathSecrets.js';
import { toNodeIndex } from 'ts-mls/treemath.js';
import { expect, test } from 'vitest';
import { hex, utf8 } from '../account/bytes';
import type { MlsEpoch } from './mls';
import { loadSuite } from './suite';
import { loadMls } from './tsmls';

const mls = await loadMls();
const applicant = (name: string) => mls.newApplicant(async () => utf8(name));

function seeded(seed: number): (n: number) => number {
  return (n) => {
    seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
    return (seed >>> 8) % n;
  };
}

// Joins after removals leave unmerged leaves at different depths, which every joiner must accept.
test.each([2])('all members agree through a random history (seed %i)', async (seed) => {
  const random = seeded(seed);
  let members: MlsEpoch[] = [await (await applicant('first')).createGroup(utf8('group'))];
  for (let round = 0; round < 16; round++) {
    const committer = members[random(members.length)]!;
    const leaving = members.filter((m) => m !== committer && random(members.length > 8 ? 4 : 12) === 0);
    const joining = await Promise.all(Array.from({ length: random(3) }, (_, i) => applicant(`${round}.${i}`)));
    const { commit, welcome, next } = await committer.commit(leaving.map((m) => m.ownLeaf), joining.map((a) => a.keyPackage));
    for (const m of leaving) await expect(m.process(commit)).rejects.toThrow();
    const before = members;
    members = await Promise.all([
      ...members.filter((m) => !leaving.includes(m)).map((m) => (m === committer ? next : m.process(commit))),
      ...joining.map((a) => a.join(welcome!)),
    ]);
    for (const m of before) m.erase();
    const secrets = await Promise.all(members.map(async (m) => hex(await m.exportSecret('test', new Uint8Array(), 16))));
    expect(new Set(secrets).size).toBe(1);
    expect(new Set(members.map((m) => hex(m.authenticator))).size).toBe(1);
    expect(next.leaves.length).toBe(members.length);
  }
}, 120_000);

test('a damaged, repeated or truncated message is refused and the epoch stays usable', async () => {
  const [a, b] = await Promise.all([applicant('a'), applicant('b')]);
  const added = await (await a.createGroup(utf8('group'))).commit([], [b.keyPackage]);
  const member = await b.join(added.welcome!);
  const { commit, next } = await added.next.commit([], []);
  for (let i = 0; i < commit.length; i += 13) {
    await expect(member.process(commit.map((byte, at) => (at === i ? byte ^ 1 : byte)))).rejects.toThrow();
    await expect(member.process(commit.subarray(0, i))).rejects.toThrow();
  }
  for (let i = 0; i < b.keyPackage.length; i += 13) {
    await expect(mls.inspect(b.keyPackage.map((byte, at) => (at === i ? byte ^ 1 : byte)))).rejects.toThrow();
  }
  const after = await member.process(commit);
  expect(hex(after.authenticator)).toBe(hex(next.authenticator));
  await expect(after.process(commit)).rejects.toThrow('another epoch');
});

// With the left half of the tree blank, the root is not on the committer's filtered direct path.
test('the group goes on after its oldest members have left', async () => {
  const joiners = await Promise.all(['b', 'c', 'd', 'e', 'f', 'g'].map(applicant));
  const first = await (await (await applicant('a')).createGroup(utf8('group'))).commit([], joiners.map((j) => j.keyPackage));
  let members = [first.next, ...await Promise.all(joiners.map((j) => j.join(first.welcome!)))];
  const step = async (leaving: number, joining: number) => {
    const staying = members.slice(leaving);
    const added = await Promise.all(Array.from({ length: joining }, () => applicant('new')));
    const { commit, welcome, next } = await staying[0]!.commit(members.slice(0, leaving).map((m) => m.ownLeaf), added.map((a) => a.keyPackage));
    members = [next, ...await Promise.all([...staying.slice(1).map((m) => m.process(commit)), ...added.map((a) => a.join(welcome!))])];
    expect(new Set(members.map((m) => hex(m.authenticator))).size).toBe(1);
  };
  for (const [leaving, joining] of [[4, 0], [0, 0], [1, 0], [1, 0], [0, 0], [0, 1], [0, 0], [1, 2], [2, 0], [0, 2]] as const) await step(leaving, joining);
});

// The attacker knows the old init secret and sees the commit, which gives it the new group context.
test('the last other member cannot compute the epoch that removes it', async () => {
  const stateOf = (epoch: MlsEpoch) => (epoch as unknown as { state: ClientState }).state;
  const [a, b] = await Promise.all([applicant('a'), applicant('b')]);
  const added = await (await a.createGroup(utf8('group'))).commit([], [b.keyPackage]);
  const attacker = await b.join(added.welcome!);
  const zeros = new Uint8Array(32);
  const { kdf } = await loadSuite();
  const guess = async (next: MlsEpoch) => hex(
    (await initializeEpoch(stateOf(attacker).keySchedule.initSecret, zeros, stateOf(next).groupContext, zeros, kdf)).keySchedule.epochAuthenticator);

  const { next: withoutPath } = await added.next.commit([], [(await applicant('c')).keyPackage]);
  expect(await guess(withoutPath)).toBe(hex(withoutPath.authenticator));
  const { next: removal } = await added.next.commit([attacker.ownLeaf], []);
  expect(await guess(removal)).not.toBe(hex(removal.authenticator));
});

test('the commit secret follows the last node of the filtered direct path when the root is blank', async () => {
  const { kdf } = await loadSuite();
  const tree: RatchetTree = Array.from({ length: 7 }, () => undefined);
  tree[5] = { nodeType: 'parent', parent: { hpkePublicKey: new Uint8Array(), parentHash: new Uint8Array(), unmergedLeaves: [] } };
  const secret = new Uint8Array(32).fill(7);
  expect(hex(await getCommitSecret(tree, toNodeIndex(5), secret, kdf))).toBe(hex(await deriveSecret(secret, 'path', kdf)));
});

test('a KeyPackage that would make the tree invalid is refused', async () => {
  const suite = await loadSuite();
  const capabilities = { versions: ['mls10' as const], ciphersuites: [suite.name], extensions: [], proposals: [], credentials: [] };
  const { publicPackage } = await generateKeyPackage({ credentialType: 'basic', identity: utf8('x') }, capabilities, defaultLifetime, [], suite);
  await expect(mls.inspect(encodeMlsMessage({ version: 'mls10', wireformat: 'mls_key_package', keyPackage: publicPackage }))).rejects.toThrow('basic');
});

test('a renewed applicant keeps its signature key and can enter after its old leaf is removed', async () => {
  const [a, b] = await Promise.all([applicant('a'), applicant('b')]);
  const { next: both } = await (await a.createGroup(utf8('group'))).commit([], [b.keyPackage]);
  const again = await b.renew();
  const { next, welcome } = await (await both.commit([1], [])).next.commit([], [again.keyPackage]);
  expect(hex((await again.join(welcome!)).authenticator)).toBe(hex(next.authenticator));
  expect(next.leaves[1]!.signatureKey).toEqual(both.leaves[1]!.signatureKey);
});
