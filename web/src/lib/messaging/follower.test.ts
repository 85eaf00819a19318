import { expect, test } from 'vitest';
import type { Backend } from './backend';
import { Follower } from './follower';
import { Space } from './space';
import type { Transport } from './transport';
import type * as wire from './wire';
import { Writer } from './writer';

const notice = (sequence: number, version: number): wire.Message => ({ sequence, version, id: `m${sequence}`, kind: 'joined', sender: 'b@x', created: '2026-01-01T00:00:00Z' });

test('a gap in the versions is read from the changes, and each message is new once, in order, until it expires', async () => {
  const responses: Record<string, wire.Messages> = {
    'messages?thread=0&before=0&after=0&limit=50': { messages: [notice(1, 1)], version: 1, more: false },
    'changes?limit=200&after=2': { messages: [notice(4, 4), notice(3, 5)], version: 5, more: true },
    'changes?limit=200&after=5': { messages: [notice(1, 6)], version: 6, more: false },
  };
  const transport = { call: async (_: string, path: string) => responses[path.replace('/spaces/s/', '')] } as Transport;
  const state = { id: 's', domain: 'x', sequence: 1, version: 1, expired: 0, read: 1, mentioned: 0 } as wire.Space;
  const space = new Space({ transport, backend: { account: 'a@x', kms: { listChanges: async () => [] } } as unknown as Backend, changed: () => {} }, state);
  const reported: [number, boolean][] = [];
  const follower = new Follower(space, { version: 1, sequence: 1 }, transport, (message, isNew) => reported.push([message.sequence, isNew]));
  await space.timeline().loadOlder();
  await Promise.all([notice(2, 2), notice(2, 2), notice(1, 6), notice(3, 3)].map((message) => follower.receive(message)));
  expect(reported).toEqual([[2, true], [1, false], [3, true], [4, true]]);
  expect(space.timeline().messages.map((message) => message.version)).toEqual([6, 2, 5, 4]);
  expect(space.info.unread).toBe(3);
  await follower.refresh({ ...state, version: 6, expired: 2 });
  expect(space.timeline().messages.map((message) => message.sequence)).toEqual([3, 4]);
});

test('after a restore from a backup, messages with reused versions are reported', async () => {
  const restored = { id: 's', domain: 'x', epoch: 1, sequence: 1, version: 1, expired: 0, read: 1, mentioned: 0 } as wire.Space;
  let state = { ...restored, epoch: 2, sequence: 2, version: 2 };
  let messages = [notice(1, 1), notice(2, 2)];
  const transport = { call: async (_: string, path: string) => (path === '/spaces/s' ? state : { messages, more: false }) } as Transport;
  const space = new Space({ transport, backend: { account: 'a@x', kms: { listChanges: async () => [] } } as unknown as Backend, changed: () => {} }, state);
  const reported: [string, boolean][] = [];
  const follower = new Follower(space, { version: 2, sequence: 2 }, transport, (message, isNew) => reported.push([message.id, isNew]));
  await space.timeline().loadOlder();
  await follower.refresh(restored); // only an overtaken response
  await follower.refresh({ ...restored, unreachable: true }); // only the last known state
  expect(space.info).toMatchObject({ sequence: 2, unreachable: true });

  [state, messages] = [restored, [notice(1, 1)]];
  await follower.refresh(restored);
  await space.timeline().loadOlder();
  await follower.receive({ ...notice(2, 2), id: 'later' });
  expect(reported).toEqual([['later', true]]);
  expect(space.timeline().messages.map(({ id }) => id)).toEqual(['m1', 'later']);
});

test('after a site promotion, lost messages are discarded and reused sequence numbers are new', async () => {
  const before = { id: 's', domain: 'x', epoch: 1, sequence: 3, version: 3, expired: 0, read: 3, mentioned: 0 } as wire.Space;
  const later = { ...notice(2, 1002), id: 'later' };
  let messages = [notice(1, 1), notice(2, 2), notice(3, 3)];
  const responses: Record<string, unknown> = {
    '/spaces/s': { ...before, epoch: 1001, sequence: 2, version: 1002, read: 1 },
    '/spaces/s/changes?limit=200&after=3': { messages: [later], version: 1002, more: false, reusedFrom: 2 },
  };
  const transport = { call: async (_: string, path: string) => responses[path] ?? { messages, more: false } } as Transport;
  const space = new Space({ transport, backend: { account: 'a@x', kms: { listChanges: async () => [] } } as unknown as Backend, changed: () => {} }, before);
  const reported: [string, boolean][] = [];
  const follower = new Follower(space, { version: 3, sequence: 3 }, transport, (message, isNew) => reported.push([message.id, isNew]));
  await space.timeline().loadOlder();
  messages = [notice(1, 1), later];
  await follower.receive(later);
  await space.timeline().loadOlder();
  expect(reported).toEqual([['later', true]]);
  expect(space.timeline().messages.map(({ id }) => id)).toEqual(['m1', 'later']);
  expect(space.info.unread).toBe(1);
});

test('nothing is encrypted for a direct space at the KMS of a third organization', async () => {
  const writer = new Writer({ transport: {} as Transport, backend: { account: 'a@x', kms: { listChanges: async () => [] } } as unknown as Backend, changed: () => {} }, { id: 's', domain: 'y', peer: 'b@x' } as wire.Space, async () => {});
  await expect(writer.prepare({ purpose: 'message' }, {}, async () => {})()).rejects.toMatchObject({ code: 'foreign_member' });
});
