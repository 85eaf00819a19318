import { afterEach, expect, test, vi } from 'vitest';
import type { MessagingClient } from '../messaging/client';
import { Directory } from '../messaging/directory';
import { Fallback, selectPage } from '../messaging/fallback';
import type { PageQuery } from '../messaging/fallback';
import type { Message } from '../messaging/message';
import type { Services } from '../messaging/services';
import type { Space } from '../messaging/space';
import { OfflineCache } from './cache';
import { HistoryCopy } from './historycopy';
import { MarkStore } from './markstore';
import { dayMs, decodeHistory, encodeHistory, encodeRecord, trimHistory } from './records';
import type { HistoryRecord, Records } from './records';

const createMessage = (sequence: number, fields: Partial<Message> = {}): Message => ({
  sequence, version: sequence, id: `m${sequence}`, kind: 'text', sender: 'a@x', created: new Date(), thread: 0, replies: 0, revision: 0,
  deleted: false, unreadable: false, content: { text: `text ${sequence}` }, accounts: [], reactions: new Map(), ...fields,
});
const createHistory = (messages: Message[], floor = 0): HistoryRecord => ({ messages, floor, version: 2, expired: 0, updatedAt: 0, fetchedAt: Date.now() });

function createRecords(stored: Map<string, string>): Records {
  return {
    listNames: async (prefix) => [...stored.keys()].filter((name) => name.startsWith(prefix)),
    read: async (name) => stored.get(name) ?? '',
    write: async (name, text) => void (text ? stored.set(name, text) : stored.delete(name)),
  };
}

function openTab(stored: Map<string, string>, { isRestored = false, updatedAt = 0 } = {}) {
  const state = { version: 2 };
  const space = { id: 's', info: { expired: 0, updated: new Date(updatedAt), host: '' }, offline: { isRestored, generation: 0 } } as Space;
  const client = { getVersion: () => state.version, retentionDays: 7, connected: !isRestored } as unknown as MessagingClient;
  return { state, copy: new HistoryCopy(client, space, createRecords(stored)) };
}

const storeTwoMessages = () => new Map([['history/s', encodeHistory(createHistory([createMessage(1), createMessage(2)]))]]);

afterEach(() => void vi.useRealTimers());

test('a history is stored whole, and within its bounds', () => {
  const history = createHistory([createMessage(1, { reactions: new Map([['👍', ['b@x']]]), changedBy: new Map([['b@x', 'a@x']]) })]);
  expect(decodeHistory(encodeHistory(history))).toEqual(history);
  expect(decodeHistory('{"format":0,"value":{}}')).toBeNull();
  const trim = (text: string) => trimHistory(createHistory(Array.from({ length: 130 }, (_, i) => createMessage(i + 1, { content: { text } }))), 0);
  expect([trim('').floor, trim('').messages.length, trim('x'.repeat(60_000)).floor]).toEqual([30, 100, 126]);
});

test('the marks of two tabs are merged, and only unconfirmed ones are stored', async () => {
  vi.useFakeTimers();
  const stored = new Map<string, string>();
  const openStore = (isConnected: boolean) => new MarkStore(createRecords(stored), () => isConnected);
  const createMarks = (read: number, ...mentions: number[]) => new Map([[0, { read, mentions, latest: { sequence: 9, createdAt: 1 } }]]);
  const [offline, hanging, reloaded] = [openStore(false), openStore(true), openStore(true)];
  for (const read of [4, 5, 6]) offline.set('s', createMarks(read));
  hanging.set('s', createMarks(2, 8));
  await vi.advanceTimersByTimeAsync(0);
  expect(stored.size).toBe(1);
  await vi.runAllTimersAsync();
  await reloaded.load();
  expect(reloaded.get('s')).toEqual(createMarks(6, 8));
  reloaded.set('s', new Map());
  expect(stored.size).toBe(0);
});

test('a page is answered only where the cache has no gap', () => {
  const history = createHistory([createMessage(11), createMessage(12, { thread: 11 }), createMessage(13, { thread: 2 }), createMessage(14)], 10);
  const select = (query: Partial<PageQuery>) => {
    const page = selectPage(history, { thread: 0, before: 0, after: 0, limit: 50, ...query });
    return page && [...page.messages.map(({ sequence }) => sequence), page.more];
  };
  expect([{}, { thread: 11 }, { thread: 2 }, { after: 10, limit: 1 }].map(select)).toEqual([[11, 14, true], [12, false], [13, true], [11, true]]);
  expect([{ before: 11 }, { after: 9 }, { thread: 3 }].map(select)).toEqual([undefined, undefined, undefined]);
});

test.each([
  ['an edit', [createMessage(1, { version: 2, content: { text: 'new' } })], false, true],
  ['an expiry', [], false, false],
  ['a reused version', [createMessage(1, { deleted: true, content: null })], false, false],
  ['more than a page', [createMessage(1)], true, false],
])('an answer from the cache is verified after %s', async (_, messages, more, isValid) => {
  const fallback = new Fallback('s', { isConnected: false, readHistory: async () => createHistory([createMessage(1)]) });
  await fallback.load(() => Promise.reject(new Error('requested')), (recent) => ({ ...recent, more: false }));
  expect(await fallback.verify(async () => ({ messages, more }))).toEqual(isValid ? messages : null);
});

test('a tab that lags does not bring a deleted message back', async () => {
  const stored = storeTwoMessages();
  const [ahead, behind] = [openTab(stored), openTab(stored)];
  for (const { copy } of [ahead, behind]) {
    await copy.update();
    copy.noteChange(createMessage(3));
  }
  ahead.copy.noteChange(createMessage(3, { version: 4, deleted: true, content: null }));
  [ahead.state.version, behind.state.version] = [4, 3];
  for (const { copy } of [ahead, behind]) await copy.update();
  expect((await ahead.copy.read())?.messages.map(({ deleted }) => deleted)).toEqual([false, false, true]);
  expect([ahead.copy.needsFetch, behind.copy.needsFetch]).toEqual([false, false]);
});

test('a history of another state is deleted before it is fetched again', async () => {
  const stored = storeTwoMessages();
  const { copy } = openTab(stored, { updatedAt: 1 });
  await copy.update();
  expect([stored.size, copy.needsFetch]).toEqual([0, true]);
});

test.each([[false], [true]])('an unchanged history is fetched again only if a message is unreadable: %s', async (unreadable) => {
  const { copy } = openTab(new Map([['history/s', encodeHistory(createHistory([createMessage(1, { unreadable }), createMessage(2)]))]]));
  vi.setSystemTime(Date.now() + 2 * dayMs);
  await copy.update();
  expect(copy.needsFetch).toBe(unreadable);
});

test('messages expire without a connection', async () => {
  const stored = storeTwoMessages();
  vi.setSystemTime(Date.now() + 8 * dayMs);
  await openTab(stored, { isRestored: true }).copy.update();
  expect(decodeHistory(stored.get('history/s') ?? '')).toMatchObject({ floor: 2, messages: [] });
});

test.each([[29, true, 3], [31, true, 1], [0, false, 1]])('a cache of %d days ago, allowed: %s, keeps %d records', async (days, isAllowed, count) => {
  const stored = storeTwoMessages().set('index', encodeRecord({ savedAt: Date.now() - days * dayMs })).set('draft/s/0', '{}');
  const index = await new OfflineCache(createRecords(stored), () => isAllowed).readIndex();
  expect([index !== null, stored.size, stored.has('draft/s/0')]).toEqual([count === 3, count, true]);
});

test('the name of a deleted account is kept only for a direct space, and without the address', async () => {
  const stored = new Map<string, string>();
  const createSpace = (id: string, peer?: string) => ({
    id, info: { members: 2, expired: 0, updated: new Date(0) }, offline: {}, members: { current: [{ account: 'member@x' }] }, takeSnapshot: () => ({ state: { peer } }),
  });
  let people = ['peer@x', 'member@x', 'partner@y'].map((account) => ({ account, name: `Name of ${account}`, email: account }));
  for (let reloads = 0; reloads < 2; reloads++) {
    const directory = new Directory({ backend: { account: 'me@x', agent: { lookUpPeople: async () => [] } }, changed() {} } as unknown as Services);
    directory.restore(people);
    await directory.lookUp(...people.map(({ account }) => account));
    const spaces = [createSpace('direct', 'peer@x'), createSpace('federated', 'partner@y'), createSpace('group')];
    const [cache, ended] = [new OfflineCache(createRecords(stored), () => true), new AbortController()];
    cache.follow({ account: 'me@x', connected: true, directory, spaces, on() {}, getVersion: () => 0 } as unknown as MessagingClient, ended.signal);
    await cache.save();
    ended.abort();
    people = [...(await cache.readIndex())!.people];
    expect(people).toEqual([{ account: 'peer@x', name: 'Name of peer@x', email: '' }]);
  }
});
