import { inflateRawSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { Failure } from '../api';
import type { Backend } from './backend';
import type { Directory } from './directory';
import { Exporter } from './export';
import { Follower } from './follower';
import type { Message } from './message';
import { Space } from './space';
import type { Transport } from './transport';
import type * as wire from './wire';

// The keyring takes `data` for the emoji.
const seal = (data: string): wire.Sealed => ({ key: 'k', data });
const change = (sender: string, version: number, emoji = '') => ({ sender, version, ...(emoji && { content: seal(emoji) }) });
const store = (version: number, reactionsVersion = version): wire.Message => ({
  sequence: 1, version, reactionsVersion, id: 'm', kind: 'text', sender: 'a', created: '', content: seal(''), reactions: [{ sender: 'a', content: seal('+') }],
});
const describe = (reactions: Message['reactions']): string => [...reactions].map(([emoji, accounts]) => emoji + accounts.join('')).join(' ');

function createClient(defersReactions: boolean) {
  const responses: Record<string, unknown> = {
    'messages/1': store(4),
    'messages/1/reactions?after=0': { changes: [change('a', 2, '-'), change('b', 3, '+')], version: 3, more: true },
    'messages/1/reactions?after=3': { changes: [change('c', 4, '-')], version: 4, more: false },
  };
  const requests: string[] = [];
  const call = async (_: string, path: string) => {
    requests.push(path.replace('/spaces/s/', ''));
    return responses[requests.at(-1)!] ?? Promise.reject(new Failure('not_found'));
  };
  const transport = { call, attempt: async () => state } as unknown as Transport;
  const keyring = { open: async (_: unknown, { data }: wire.Sealed) => ({ emoji: [data] }) };
  const state = { id: 's', domain: 'x', sequence: 1, version: 4, expired: 0, read: 1, mentioned: 0 } as wire.Space;
  const services = { transport, backend: { account: 'a', kms: {}, keyring, defersReactions } as unknown as Backend, changed: () => {} };
  const space = new Space(services, state);
  const reported: string[] = [];
  const follower = new Follower(space, { version: 4, sequence: 1 }, transport, ({ reactions }) => reported.push(describe(reactions)));
  return { services, space, state, follower, responses, requests, reported };
}

test('the SDK reports all reactions, and fetches only the changes that it has missed', async () => {
  const { space, follower, responses, requests, reported } = createClient(false);
  expect(describe((await space.fetchMessage(1)).reactions)).toBe('+ab -c');
  requests.length = 0;
  await follower.receiveReactions(1, { ...change('b', 5), previous: 4 });
  await follower.receive(store(6, 5));
  await follower.receiveReactions(1, { ...change('d', 7, '-'), previous: 6 });
  await follower.receiveReactions(1, { ...change('b', 5), previous: 4 });
  expect(requests).toEqual([]);
  responses['changes?limit=200&after=7'] = { messages: [store(9)], version: 9, more: false };
  responses['messages/1/reactions?after=7'] = { changes: [change('c', 8), change('e', 9, '+')], version: 9, more: false };
  await follower.receiveReactions(1, { ...change('e', 9, '+'), previous: 8 });
  expect(reported).toEqual(['+a -c', '+a -c', '+a -cd', '+ae -d']);
});

test('the web client fetches them when a view asks, once, and forgets them after a restore', async () => {
  const { space, state, follower, requests } = createClient(true);
  const message = await space.fetchMessage(1);
  expect([describe(message.reactions), space.reactions.isLoaded(message), requests.length]).toEqual(['+a', false, 1]);
  await Promise.all([space.reactions.load(message), follower.receiveReactions(1, { ...change('d', 5, '+'), previous: 4 })]);
  await space.reactions.load(message);
  expect([describe(space.reactions.select(message)), space.reactions.isLoaded(message), requests.length, follower.version]).toEqual(['+abd -c', true, 3, 5]);
  space.rewind(state);
  expect(describe(space.reactions.select(message))).toBe('+a');
});

test('an export of the web client has them', async () => {
  const { services, space, responses } = createClient(true);
  responses['history?limit=200&after=0'] = { messages: [store(4)], more: false };
  vi.spyOn(space.members, 'list').mockResolvedValue([]);
  const exporter = new Exporter(services, { lookUp: async () => [] } as unknown as Directory);
  const archive = Buffer.from(await new Response(exporter.write(async () => [space])).arrayBuffer());
  const messages = inflateRawSync(archive.subarray(30 + archive.readUInt16LE(26))); // the first entry, after its header and name
  expect(JSON.parse(messages.toString())).toMatchObject({ reactions: { '+': ['a', 'b'], '-': ['c'] } });
});

test('a node without the operation leaves the message readable', async () => {
  const { space, responses } = createClient(false);
  responses['messages/1/reactions?after=0'] = undefined;
  expect(describe((await space.fetchMessage(1)).reactions)).toBe('+a');
  responses['messages/1/reactions?after=0'] = { changes: [change('b', 4, '+')], version: 4, more: false };
  expect(describe((await space.fetchMessage(1)).reactions)).toBe('+ab');
});
