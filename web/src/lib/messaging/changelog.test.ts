import { expect, test } from 'vitest';
import type { MemberChange } from '../account/kms';
import { Failure } from '../api';
import { ChangeLog } from './changelog';
import type { Message } from './message';

const toDate = (seconds: number): Date => new Date(seconds * 1000);
const change = (seconds: number, authId: string, actorId: string, removed = false): MemberChange => ({ authId, actorId, removed, date: toDate(seconds).toJSON() });
const notice = (seconds: number, kind: string, ...accounts: string[]): Message => ({ kind, accounts, sender: 'repairer', created: toDate(seconds) }) as unknown as Message;

test('a notice names the author of the change that it reports', async () => {
  const changes = [
    ...Array.from({ length: 64 }, (_, i) => change(0, `member${i}`, 'creator')),
    change(100, 'x', 'alice'), change(200, 'x', 'bob', true), change(300, 'x', 'carol'),
  ];
  const log = new ChangeLog({ listChanges: (_, after) => Promise.resolve(changes.slice(after, after + 64)) }, '');
  await Promise.all([log.refresh(), log.refresh()]);
  const notices = await log.attributeNotices([
    notice(1, 'joined', 'x'), notice(199, 'joined', 'x'), notice(201, 'left', 'x'), notice(299, 'joined', 'x'), notice(400, 'joined', 'x', 'member1'),
  ]);
  expect(notices.map(({ sender }) => sender)).toEqual(['repairer', 'alice', 'bob', 'carol', '']);
  expect([...notices[4]?.changedBy ?? []]).toEqual([['x', 'carol'], ['member1', 'creator']]);
  expect(await log.attributeNotices([{ ...notice(199, 'left', 'x'), sender: 'x' }])).toMatchObject([{ sender: 'x' }]);
  expect(await log.attributeNotices([{ ...notice(101, 'joined', 'x'), sender: 'x' }])).toMatchObject([{ sender: 'alice' }]);
  expect(log.findAdder('x')).toBe('carol');
});

test('a KMS that refuses the record leaves the sender', async () => {
  const log = new ChangeLog({ listChanges: () => Promise.reject(new Failure('forbidden')) }, '');
  expect(await log.attributeNotices([notice(1, 'joined', 'x')])).toMatchObject([{ sender: 'repairer' }]);
});

test('a suspended authorization is read from the KMS, not from the copy', async () => {
  let suspendedUri = 'ended';
  const log = new ChangeLog({ listChanges: (_, after) => Promise.resolve([{ ...change(1, 'b@x', '', true), suspendedUri }].slice(after)) }, '');
  await log.refresh();
  suspendedUri = 'current';
  expect([await log.findSuspended('b@x'), await log.findSuspended('c@x')]).toEqual(['current', undefined]);
});

test('an account is suspended until it returns or is removed', async () => {
  const changes: MemberChange[] = ['away', 'removed', 'back'].map((account) => ({ ...change(1, account, '', true), suspendedUri: account }));
  const log = new ChangeLog({ listChanges: (_, after) => Promise.resolve(changes.slice(after)) }, '');
  await log.refresh();
  expect(log.suspended).toEqual(['away', 'removed', 'back']);
  changes.push(change(2, 'removed', 'alice', true), change(2, 'back', ''), change(3, 'added', 'alice'));
  await log.refresh();
  expect(log.suspended).toEqual(['away']);
  expect(['away', 'back', 'added', 'unrecorded'].map((account) => log.isLeaver(account))).toEqual([true, true, false, false]);
});

test('a repair that the KMS has no record of names the account itself', async () => {
  const log = new ChangeLog({ listChanges: () => Promise.resolve([]) }, '');
  expect(await log.attributeNotices([{ ...notice(1, 'left', 'b@x'), sender: 'unknown@x' }])).toMatchObject([{ sender: 'b@x' }]);
});

test('the removal of a leaver names its author, even if the clock of the KMS is ahead', async () => {
  const changes = [{ authId: 'x', removed: true, date: toDate(1).toJSON() }, change(20, 'x', 'alice', true)];
  const log = new ChangeLog({ listChanges: (_, after) => Promise.resolve(changes.slice(after)) }, '');
  const notices = await log.attributeNotices([{ ...notice(2, 'left', 'x'), sender: 'x' }, notice(19, 'left', 'x'), notice(21, 'left', 'x')]);
  expect(notices.map(({ sender }) => sender)).toEqual(['x', 'alice', 'alice']);
});
