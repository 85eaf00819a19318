import { expect, test } from 'vitest';
import { ChatKeys } from '../e2ee/chatkeys';
import { Messages } from '../e2ee/messages';
import type { Poll } from '../wire';
import { PollSession, countVotes, parseContent } from './polls';
import type { Signaling } from './signaling';

const content = { question: 'Lunch?', options: ['Soba', 'Curry'], name: 'Ann' };

async function createSession() {
  const keys = new ChatKeys();
  keys.add(1, new Uint8Array(16));
  const cipher = new Messages(keys, { sendEpoch: async () => 1, keysSettled: async () => {}, plaintextAllowed: async (live) => !live, alarm() {} });
  const sealed = await keys.seal(1, 'poll', content);
  const { nonce } = (await keys.open('poll', sealed))!;
  const stored: Poll = { id: 'q1', name: 'Node', text: '', sealed, votes: [] };
  const session = new PollSession(cipher, (async () => ({ polls: [stored] })) as Signaling['request']);
  const sealVote = async (option: unknown, poll = nonce) => ({ text: '', sealed: await keys.seal(1, 'vote', { poll, option }) });
  return { session, stored, nonce, sealVote, count: () => countVotes(session.store.get().polls[0]!) };
}

test('replayed, foreign, forged and invalid votes do not count', async () => {
  const { session, stored, sealVote, count } = await createSession();
  const valid = await sealVote(1);
  const invalid = await Promise.all([2, -1, 0.5, '0', 'length', null].map((option) => sealVote(option)));
  stored.votes = [valid, valid, await sealVote(0, 'another'), { text: '', sealed: valid.sealed.slice(0, -4) }, { text: '{' }, ...invalid];
  await session.loadPolls();
  expect(count()).toEqual({ counts: [0, 1], total: 1, hasPlaintext: false });
});

test('events that the list includes, and copies of a poll, change nothing', async () => {
  const { session, stored, sealVote } = await createSession();
  const vote = await sealVote(0);
  stored.votes = [vote];
  void session.loadPolls();
  for (const id of ['q1', 'q2']) void session.handleEvent({ type: 'pollCreated', poll: { ...stored, id, votes: [] } });
  await session.handleEvent({ type: 'pollVoted', poll: 'q1', index: 0, vote });
  expect(session.store.get().polls).toMatchObject([{ content, votes: [{ option: 0 }] }]);
});

test('a plaintext vote counts only where plaintext chat would, and marks the poll', async () => {
  const { session, stored, nonce, count } = await createSession();
  const vote = { text: JSON.stringify({ poll: nonce, option: 0 }) };
  await session.loadPolls();
  await session.handleEvent({ type: 'pollVoted', poll: 'q1', index: 0, vote });
  expect(count()).toMatchObject({ total: 0, hasPlaintext: false });
  stored.votes = [vote, vote];
  await session.loadPolls();
  expect(count()).toMatchObject({ total: 2, hasPlaintext: true });
});

test('a vote of another tab is the user’s, whether it arrives before or after its ID', async () => {
  const { session, stored, sealVote } = await createSession();
  const [other, vote] = [await sealVote(0), await sealVote(1)];
  const listOwnership = () => session.store.get().polls[0]?.votes.map(({ isOwn }) => isOwn);
  stored.votes = [other, { ...vote, own: true }];
  await session.loadPolls();
  const ids = session.listOwnVotes();

  stored.votes = [other, vote];
  await session.loadPolls();
  expect(listOwnership()).toEqual([false, false]);
  await session.adoptVotes(ids);
  expect(listOwnership()).toEqual([false, true]);

  stored.votes = [other];
  await session.loadPolls();
  await session.handleEvent({ type: 'pollVoted', poll: 'q1', index: 1, vote });
  expect(listOwnership()).toEqual([false, true]);
});

test('content of any shape is refused or cleaned', () => {
  const values = [undefined, null, 1, '', ' ', 'a\u202e', 'x'.repeat(201), { toString: 1 }, [], ['a'], Array(11).fill('a')];
  const lists = [...values, ...values.map((value) => ['b', value])];
  const accepted = values.flatMap((question) => lists.flatMap((options) => parseContent({ question, options, name: options }) ?? []));
  expect(accepted).toEqual([{ question: 'a', options: ['b', 'a'], name: '' }]);
});
