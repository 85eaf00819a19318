import { expect, test, vi } from 'vitest';
import type { MessagingClient } from '../../../lib/messaging/client';
import { searchMessages } from '../../../lib/messaging/search';
import type { SearchQuery } from '../../../lib/messaging/search';
import type { ServiceChannel } from '../../../lib/messaging/servicechannel';
import type { Space } from '../../../lib/messaging/space';
import { applyOperators } from './operators';

vi.mock('../../../lib/messaging/threadloading', () => ({ loadUnopenedThreads: () => Promise.resolve() }));

const people = [['ann', 'Ann Müller'], ['lee', 'Ann Marie Lee'], ['taro', '山田 太郎'], ['hana', '山田 花子']]
  .map(([id, name]) => ({ account: `${id}@x`, name: name!, email: `${id}@example.org` }));
const findMany = vi.fn((_text: string) => Promise.resolve([]));
const client = {
  account: 'me@x',
  directory: { findMany, listCached: () => people, get: (id: string) => people.find(({ account }) => account === id), isAmbiguous: () => false },
  spaces: ['Sales', 'Sales Europe'].map((title) => ({ id: title, info: { title }, webhooks: new Map() })),
} as unknown as MessagingClient;

test.each<[string, SearchQuery]>([
  ['from:Ann Müller', { text: '*', sender: 'ann@x', mailFrom: 'Ann Müller' }],
  ['from:muller ann budget', { text: 'budget', sender: 'ann@x', mailFrom: 'muller ann' }],
  ['budget AND from:Ann Lee AND plan', { text: 'budget plan', sender: 'lee@x', mailFrom: 'Ann Lee' }],
  ['from:山田　太郎さん 予算', { text: '予算', sender: 'taro@x', mailFrom: '山田 太郎' }],
  ['in:Sales Europe from:me plan', { text: 'plan', space: 'Sales Europe', sender: 'me@x' }],
  ['in:"Sales" Europe', { text: 'Europe', space: 'Sales' }],
  ['in:Sales AND Europe', { text: 'Europe', space: 'Sales' }],
  ['from:billing@vendor.example invoice', { text: 'invoice', mailFrom: 'billing@vendor.example' }],
])('operators: %s', async (text, expected) => {
  expect(await applyOperators(client, { text })).toEqual(expected);
});

test.each(['from:Ann budget', 'from:Ann Müller OR plan', 'in:Support'])('refused: %s', async (text) => {
  await expect(applyOperators(client, { text })).rejects.toMatchObject({ code: 'bad_operator' });
});

test('the directory learns only the first word of an unquoted name', async () => {
  findMany.mockClear();
  await applyOperators(client, { text: 'from:Ann Müller layoffs' });
  expect(findMany.mock.calls.map(([text]) => text)).toEqual(['Ann']);
});

test('the device finds mail by its From field, beside the messages of a colleague', async () => {
  const username = 'ann@vendor.example (Ann Müller)';
  const messages = [{ webhook: { username, mail: true } }, { webhook: { username } }, { sender: 'ann@x' }, { sender: 'lee@x' }]
    .map((fields, sequence) => ({ sequence, sender: 'source', created: new Date(1000 - sequence), content: { text: username }, ...fields }));
  const space = { id: 's', info: { host: '' }, listLoaded: () => messages } as unknown as Space;
  const channel = { list: () => Promise.resolve([]) } as unknown as ServiceChannel;
  const { hits } = await searchMessages(channel, [space], await applyOperators(client, { text: 'from:Ann Müller' }));
  expect(hits.map(({ message }) => message.sequence)).toEqual([0, 2]);
});
