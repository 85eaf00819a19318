import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Failure } from '../api';
import { Reads } from './reads';
import type { Services } from './services';
import type * as wire from './wire';

const account = 'u_bob@example.org';
const allRead = { id: 's', sequence: 4, version: 4, read: 4, mentioned: 0, unread: { threads: [], mentions: [] } as wire.Unread } as wire.Space;
const withReply = { ...allRead, unread: { threads: [{ thread: 1, first: 2, last: 2, count: 1 }], mentions: [{ thread: 1, sequence: 2 }] } };
const mention: wire.Message = { id: 'm', created: '', sequence: 5, version: 5, thread: 1, kind: 'text', sender: 'u_alice@example.org', accounts: [account] };

function createReads(initial: wire.Space, fetched = allRead) {
  const call = vi.fn((..._request: unknown[]) => Promise.resolve(fetched));
  const reads = new Reads({ backend: { account, tracksThreads: true }, transport: { call }, changed: vi.fn() } as unknown as Services, initial);
  return { reads, call };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a message that overtakes a state counts once, and its deletion removes the mention', async () => {
  const { reads } = createReads(withReply);
  reads.markRead(1, 2);
  reads.noteMessage(mention);
  reads.noteMessage(mention);
  await vi.runAllTimersAsync();
  expect([reads.countUnread(), reads.getPosition(1), reads.hasMention(1), reads.hasMention(0)]).toEqual([1, 4, true, false]);
  reads.noteMessage({ ...mention, version: 6, accounts: [] });
  expect([reads.countUnread(), reads.hasMention()]).toEqual([1, false]);
});

test('a deleted message stops counting, whether or not the state has it', async () => {
  const { reads } = createReads(withReply, { ...allRead, sequence: 5, version: 7 });
  const deleted = { ...mention, accounts: [], deletedBy: mention.sender };
  reads.noteMessage(mention);
  reads.noteMessage({ ...deleted, version: 6 });
  expect(reads.countUnread()).toBe(1);
  reads.noteMessage({ ...deleted, sequence: 2, version: 7 });
  await vi.runAllTimersAsync();
  expect(reads.countUnread()).toBe(0);
});

test('a failed mark is sent again, and an outdated state does not undo it', async () => {
  const { reads, call } = createReads(withReply);
  call.mockRejectedValueOnce(new Failure('network'));
  reads.markRead(1, 2);
  await vi.runAllTimersAsync();
  reads.noteState(withReply);
  expect(reads.countUnread()).toBe(0);
  expect(call).toHaveBeenNthCalledWith(3, 'PATCH', '/spaces/s/settings/read', { thread: 1, read: 2, mentions: [] });
});

test.each([
  ['is sent if its messages still exist', '2026-01-01T10:00:00Z', 1],
  ['is dropped if a restored appliance has reused their numbers', '2026-01-01T11:00:00Z', 0],
])('after a rewind, a mark %s', async (_, created, count) => {
  const { reads, call } = createReads({ ...withReply, updated: '2026-01-01T10:00:00Z' });
  call.mockResolvedValueOnce({ ...allRead, created } as wire.Space);
  reads.markRead(1, 2);
  reads.rewind(withReply);
  await vi.runAllTimersAsync();
  expect(call).toHaveBeenNthCalledWith(1, 'GET', '/spaces/s/messages/4');
  expect(call.mock.calls.filter(([method]) => method === 'PATCH')).toHaveLength(count);
});

test.each([[1, ['PATCH', 'GET']], [2, ['PATCH', 'GET', 'GET']]])('a read event during request %i leads to %j', async (during, methods) => {
  const { reads, call } = createReads(withReply);
  call.mockImplementation(async () => {
    if (call.mock.calls.length === during) reads.scheduleSync();
    return allRead;
  });
  reads.markRead(1, 2);
  await vi.runAllTimersAsync();
  expect(call.mock.calls.map(([method]) => method)).toEqual(methods);
});

test('reading an arrival takes one request, and another device can still mark it as unread', async () => {
  const marked = { ...allRead, sequence: 5, version: 5, unread: { threads: [{ thread: 1, first: 5, last: 5, count: 1 }], mentions: [] } };
  const { reads, call } = createReads(allRead, marked);
  reads.noteMessage(mention);
  reads.markRead(1, 5);
  await vi.runAllTimersAsync();
  reads.noteEvent();
  await vi.runAllTimersAsync();
  expect([call.mock.calls.length, reads.countUnread()]).toEqual([1, 0]);
  reads.noteEvent();
  await vi.runAllTimersAsync();
  expect([reads.countUnread(), reads.held.has(1)]).toEqual([1, true]);
});

test('the state is fetched if a message is missing before the one that was read', async () => {
  const { reads, call } = createReads(allRead);
  reads.noteMessage({ ...mention, sequence: 6, version: 6 });
  reads.markRead(1, 6);
  await vi.runAllTimersAsync();
  expect(call).toHaveBeenLastCalledWith('GET', '/spaces/s');
});

test('a state without threads counts from the position of the space', () => {
  const { reads } = createReads({ id: 's', sequence: 4, version: 4, read: 1, mentioned: 3 } as wire.Space);
  expect([reads.countUnread(0), reads.hasMention()]).toEqual([3, true]);
});
