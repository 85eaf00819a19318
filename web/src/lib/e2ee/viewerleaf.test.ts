import { expect, test } from 'vitest';
import { base64url, fromBase64, utf8 } from '../account/bytes';
import type { E2EEAdd, E2EETaskEvent } from '../wire';
import { Membership } from './membership';
import type { Epoch } from './membership';
import { loadMls } from './tsmls';
import { isViewerLink } from './viewerleaf';
import { ViewerSecret } from './viewersecret';

const mls = await loadMls();
const { id: link } = await ViewerSecret.generate('room');
const newMember = (participant: string) => new Membership(mls, 'room', { participant, name: participant }, {
  pin: () => '', mayAdd: () => true, refusedImpostor() {}, prove: async () => null,
});
const newKeyPackage = async (credential: object) => (await mls.newApplicant(async () => utf8(JSON.stringify({ name: '', ...credential })))).keyPackage;
const task = (epoch: number, keep: string[], add: E2EEAdd[] = []): E2EETaskEvent => ({ type: 'e2eeTask', task: epoch, epoch, create: epoch === 1, remove: [], keep, add, link });
const linkOf = ({ members }: Epoch) => [...members.values()].find(isViewerLink);

/** Ann creates a group with Ben and the link. */
async function meet() {
  const [ann, ben] = [newMember('ann'), newMember('ben')];
  await ann.apply();
  const { commit, welcome } = await ann.commit(task(1, [], [{ participant: 'ben', keyPackage: await ben.apply() }]), link);
  await ann.applyCommit(1, base64url(commit));
  return { ann, ben, first: await ben.applyWelcome(1, base64url(welcome!)) };
}

const commitAndApply = async (member: Membership, order: E2EETaskEvent, held: string) => member.applyCommit(order.epoch, base64url((await member.commit(order, held)).commit));

test('the leaf stays with its maker, and is replaced when the maker is removed', async () => {
  const { ben, first } = await meet();
  expect(linkOf(await commitAndApply(ben, task(2, ['ann', 'ben']), link))).toEqual(linkOf(first));
  const replaced = linkOf(await commitAndApply(ben, task(3, ['ben']), link));
  expect(replaced).toMatchObject({ participant: link, connector: { admittedBy: 'ben' } });
  expect(replaced?.connector?.key).not.toBe(linkOf(first)?.connector?.key);
});

test('a committer without the secret removes the leaf, whatever the task says', async () => {
  const { ben } = await meet();
  expect(linkOf(await commitAndApply(ben, task(2, ['ann', 'ben', link]), ''))).toBeUndefined();
});

test('a committer adds neither a link that the node has made nor a client that cannot show one', async () => {
  const { ann } = await meet();
  const { id: other } = await ViewerSecret.generate('room');
  const add = [
    { participant: other, keyPackage: base64url(await newKeyPackage({ participant: other, connector: 'viewers', admittedBy: 'ann' })) },
    { participant: 'released', keyPackage: base64url(await newKeyPackage({ participant: 'released' })) },
  ];
  expect((await ann.commit(task(2, ['ann', 'ben'], add), link)).refused).toEqual([other, 'released']);
  expect((await ann.commit(task(2, ['ann', 'ben'], add), '')).refused).toEqual([other]);
});

test('a member refuses a group with a link whose maker is absent', async () => {
  const [ann, ben] = [newMember('ann'), newMember('ben')];
  await ann.apply();
  const { next } = await ann.commit(task(1, []));
  const leaf = await newKeyPackage({ participant: link, connector: 'viewers', admittedBy: 'gone' });
  const { welcome } = await next.commit([], [leaf, fromBase64(await ben.apply())]);
  await expect(ben.applyWelcome(2, base64url(welcome!))).rejects.toMatchObject({ kind: 'connector' });
});
