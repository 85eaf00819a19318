import { expect, test } from 'vitest';
import type { Message } from '../../../lib/messaging/message';
import { listItems } from './items';

function createMessage(sequence: number, minute: number, fields: Partial<Message> = {}): Message {
  return {
    sequence, version: sequence, id: `m${sequence}`, kind: 'text', sender: 'bob', created: new Date(2020, 0, 1, 0, minute), thread: 0, replies: 0, revision: 0,
    deleted: false, unreadable: false, content: { text: '' }, accounts: [], reactions: new Map(), ...fields,
  };
}

/** A plus sign marks a continuation. */
function listKeys(messages: Message[], fields: Partial<Parameters<typeof listItems>[0]> = {}): string[] {
  return listItems({ messages, root: undefined, hasOlder: false, hasNewer: false, unread: { after: 0, until: 0 }, account: 'alice', pending: [], ...fields })
    .map((item) => ('continued' in item && item.continued ? `+${item.key}` : item.key));
}

test('a pause, another sender and a divider each end a group', () => {
  const messages = [createMessage(1, 0), createMessage(2, 4), createMessage(3, 9), createMessage(4, 9, { sender: 'carol' }), createMessage(5, 1439), createMessage(6, 1440)];
  expect(listKeys(messages)).toEqual(['day 1', '1', '+2', '3', '4', '5', 'day 6', '6']);
});

test('the unread divider precedes the first unread message of a known kind', () => {
  const messages = [createMessage(1, 0), createMessage(2, 0, { kind: 'future' }), createMessage(3, 0)];
  expect(listKeys(messages, { unread: { after: 1, until: 3 } })).toEqual(['day 1', '1', 'unread', '3']);
});

test('a window that starts after the first unread message has no divider', () => {
  expect(listKeys([createMessage(7, 0)], { unread: { after: 1, until: 9 }, hasOlder: true })).toEqual(['day 7', '7']);
});

test('a thread starts with its first message once all replies are loaded', () => {
  const root = createMessage(1, 0, { replies: 1 });
  expect(listKeys([createMessage(2, 0)], { root })).toEqual(['1', 'replies', '2']);
  expect(listKeys([createMessage(2, 0)], { root, hasOlder: true })).toEqual(['2']);
});

test('outbox entries follow the latest message until they are stored', () => {
  const messages = [createMessage(1, 0, { sender: 'alice' }), createMessage(2, 0)];
  const pending = ['m1', 'm2', 'm3'].map((id) => ({ id, space: '', thread: 0, content: { text: '' }, error: '' }));
  expect(listKeys(messages, { pending })).toEqual(['day 1', '1', '2', 'pending m2', '+pending m3']);
  expect(listKeys(messages, { pending, hasNewer: true })).toEqual(['day 1', '1', '2']);
});

test('consecutive join notices share a row that names every account and who added it', () => {
  const messages = Array.from({ length: 12 }, (_, i) => createMessage(i + 1, 0, { kind: i === 2 ? 'left' : 'joined', sender: `by ${i}`, accounts: [String(i)] }));
  const items = listItems({ messages, root: undefined, hasOlder: false, hasNewer: false, unread: { after: 0, until: 0 }, account: '', pending: [] });
  const notices = items.flatMap((item) => (item.type === 'notice' ? item.message : []));
  expect(notices.map(({ sequence, accounts }) => [sequence, accounts.length])).toEqual([[2, 2], [3, 1], [4, 1], [12, 8]]);
  expect([...notices[0]!.changedBy!]).toEqual([['0', 'by 0'], ['1', 'by 1']]);
});
