import { expect, test, vi } from 'vitest';
import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Content, Message } from '../../../lib/messaging/message';
import type { PageRequest, Space } from '../../../lib/messaging/space';
import { parseMarkdown } from '../markdown';
import { selectMessages } from './selection';
import { requestSummary } from './service';
import { formatSummary, parseSummary } from './summarycard';

// The components of a message need a browser.
vi.mock('../history/body', () => ({ toTypedText: (_: unknown, { text }: Content) => text }));

const client = { directory: { isAmbiguous: () => false, lookUp: async () => [], get: () => ({ name: 'Ann' }) } } as unknown as MessagingClient;
const recording: Content = { text: '', call: { kind: 'recording', id: '', key: '' } };

function createSpace(rows: readonly (readonly [thread: number, content: Content | null])[]): Space {
  const messages = rows.map(([thread, content], i) => ({
    sequence: i + 1, thread, content, sender: 'u_1@a.example', created: new Date(i), replies: thread ? 0 : rows.filter(([root]) => root === i + 1).length,
  }) as Message);
  const history = async ({ thread = 0, before = Infinity, limit = 50 }: PageRequest) => {
    const found = messages.filter((message) => message.thread === thread && message.sequence < before);
    return { messages: found.slice(-limit), more: found.length > limit };
  };
  return { history, fetchMessage: async (sequence: number) => messages[sequence - 1] } as unknown as Space;
}

test('the latest transcript is selected, without deleted messages and summaries', async () => {
  const space = createSpace([
    [0, recording], [1, { text: '[0:01] Bo: Hello', call: { kind: 'transcript', parts: 1 } }], [1, null], [1, { text: formatSummary('Old') }],
    [0, recording], [5, { text: 'No captions this time' }], [0, { text: 'Lunch?' }],
  ]);
  expect(await selectMessages(client, space, 0, true)).toMatchObject({ thread: 1, partial: false, messages: [{ author: 'transcript', text: '[0:01] Bo: Hello' }] });
  expect(await selectMessages(client, space, 0, false)).toMatchObject({ thread: 0, messages: [{ author: 'Ann', text: 'Lunch?' }] });
});

test.each([[450, 1, 451, false], [2100, 1, 2000, true], [10, 20_000, 3, true]])('a thread with %i replies of length %i', async (replies, length, selected, partial) => {
  const space = createSpace([[0, { text: 'Root' }], ...Array.from({ length: replies }, (_, i) => [1, { text: `${i + 1}${'あ'.repeat(length)}` }] as const)]);
  const selection = await selectMessages(client, space, 1, false);
  expect([selection.messages.length, selection.partial, parseInt(selection.messages.at(-1)!.text)]).toEqual([selected, partial, replies]);
});

test('a client that knows no summaries shows the marker and inert text', () => {
  const posted = formatSummary('a\n```\n<@u_1@a.example> https://a.example');
  expect(parseMarkdown(posted)).toEqual([{ tag: 'p', children: [expect.stringContaining('Machine-generated')] }, { tag: 'pre', children: [parseSummary(posted)] }]);
  expect(parseSummary(`${posted}\nmore`)).toBeUndefined();
});

test('a summary that the service has lost is started again', async () => {
  const calls: string[] = [];
  const call = async (_: string, operation: string) => (calls.push(operation) === 2 ? Promise.reject(new Failure('not_found')) : { text: 'Done' });
  await requestSummary({ channel: { call } } as unknown as MessagingClient, { space: '', language: '', messages: [] }, new AbortController().signal, () => undefined);
  expect(calls).toEqual(['summarize', 'poll', 'summarize', 'poll', 'cancel']);
});
