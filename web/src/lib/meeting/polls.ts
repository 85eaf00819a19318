// The polls of one session in one room or breakout room (docs/reference/e2ee-protocol.md#polls).
// The node stores ciphertexts; this module decrypts and validates them, and counts the votes.

import { utf8 } from '../account/bytes';
import { failureOf } from '../api';
import type { ObjectCipher, Opened } from '../e2ee/chatkeys';
import { parseObject, sanitize, sanitizeName } from '../e2ee/format';
import type { Body } from '../e2ee/messages';
import { createStore } from '../store';
import type { Poll as StoredPoll, ServerEvent, Vote } from '../wire';
import type { Signaling } from './signaling';

export const pollLimits = { questionLength: 200, optionLength: 80, minOptions: 2, maxOptions: 10 };

export interface PollContent {
  readonly question: string;
  readonly options: readonly string[];
  /** The creator's name. */
  readonly name: string;
}

interface OpenedVote {
  /** Null if the vote does not count. */
  readonly option: number | null;
  /** Empty for plaintext. */
  readonly nonce: string;
  readonly isOwn: boolean;
}

export interface Poll {
  readonly id: string;
  /** Null if the poll cannot be decrypted or is invalid. */
  readonly content: PollContent | null;
  /** Empty for plaintext. */
  readonly nonce: string;
  readonly isOwn: boolean;
  readonly hasEnded: boolean;
  readonly votes: readonly OpenedVote[];
}

interface PollState {
  /** Oldest first. */
  readonly polls: readonly Poll[];
  /** An error code if the list may be incomplete. */
  readonly error: string;
}

export function countVotes({ content, nonce, votes }: Poll): { counts: number[]; total: number; hasPlaintext: boolean } {
  const seen = new Set<string>();
  const valid = votes.filter((vote) => vote.option !== null && (!vote.nonce || !seen.has(vote.nonce)) && seen.add(vote.nonce));
  const counts = content?.options.map((_, option) => valid.filter((vote) => vote.option === option).length) ?? [];
  return { counts, total: valid.length, hasPlaintext: !nonce || seen.has('') };
}

function parseText(value: unknown, maxLength: number): string {
  return typeof value === 'string' && value.length <= maxLength ? sanitize(value).trim() : '';
}

export function parseContent(fields: Partial<Record<keyof PollContent, unknown>>): PollContent | null {
  const question = parseText(fields.question, pollLimits.questionLength);
  const options = Array.isArray(fields.options) ? fields.options.map((option) => parseText(option, pollLimits.optionLength)) : [];
  if (!question || options.includes('') || options.length < pollLimits.minOptions || options.length > pollLimits.maxOptions) return null;
  return { question, options, name: typeof fields.name === 'string' ? sanitizeName(fields.name) : '' };
}

// A copy of a poll would collect second votes that are valid in the original.
function dropReplays(polls: readonly Poll[]): Poll[] {
  return polls.filter((poll) => !poll.nonce || polls.find(({ nonce }) => nonce === poll.nonce) === poll);
}

const identifyVote = (poll: Poll, vote: OpenedVote, index: number): string => `${poll.id}/${vote.nonce || index}`;

export class PollSession {
  readonly store = createStore<PollState, Partial<PollState>>({ polls: [], error: '' }, (state, change) => ({ ...state, ...change }));
  private readonly cipher: ObjectCipher;
  private readonly request: Signaling['request'];
  private queue = Promise.resolve();
  private adopted: ReadonlySet<string> = new Set();

  constructor(cipher: ObjectCipher, request: Signaling['request']) {
    this.cipher = cipher;
    this.request = request;
  }

  loadPolls(): Promise<void> {
    return this.enqueue(async () => {
      const { polls } = await this.request('poll.list', {});
      this.store.dispatch({ polls: this.markAdopted(dropReplays(await Promise.all(polls.map((poll) => this.openPoll(poll, false))))), error: '' });
    });
  }

  /** Events wait for the list, which may already include them. */
  async handleEvent(e: ServerEvent): Promise<void> {
    if (e.type !== 'pollCreated' && e.type !== 'pollVoted' && e.type !== 'pollEnded') return;
    await this.enqueue(async () => {
      const polls = [...this.store.get().polls];
      const index = polls.findIndex(({ id }) => id === (e.type === 'pollCreated' ? e.poll.id : e.poll));
      const poll = polls[index];
      if (!poll) {
        if (e.type === 'pollCreated') polls.push(await this.openPoll(e.poll, true));
      } else if (e.type === 'pollEnded') {
        if (e.deleted) polls.splice(index, 1);
        else polls[index] = { ...poll, hasEnded: true };
      } else if (e.type === 'pollVoted' && e.index >= poll.votes.length) {
        polls[index] = { ...poll, votes: [...poll.votes, await this.openVote(poll, e.vote, true)] };
      }
      this.store.dispatch({ polls: this.markAdopted(dropReplays(polls)) });
    });
  }

  async createPoll(content: PollContent): Promise<void> {
    await this.request('poll.create', await this.sealBody('poll', content));
    await this.queue;
  }

  async castVote({ id, nonce }: Poll, option: number): Promise<void> {
    await this.request('poll.vote', { poll: id, ...await this.sealBody('vote', { poll: nonce || id, option }) });
    await this.queue;
  }

  async endPoll({ id }: Poll): Promise<void> {
    await this.request('poll.end', { poll: id });
  }

  async deletePoll({ id }: Poll): Promise<void> {
    await this.request('poll.end', { poll: id, delete: true });
  }

  /** Returns the IDs of the user's votes. They do not reveal the choices. */
  listOwnVotes(): string[] {
    return this.store.get().polls.flatMap((poll) => poll.votes.flatMap((vote, i) => (vote.isOwn ? identifyVote(poll, vote, i) : [])));
  }

  /** Treats votes of other sessions as the user's, including those that have yet to arrive. */
  adoptVotes(ids: readonly string[]): Promise<void> {
    this.adopted = new Set(ids);
    return this.enqueue(async () => this.store.dispatch({ polls: this.markAdopted(this.store.get().polls) }));
  }

  private markAdopted(polls: readonly Poll[]): Poll[] {
    return polls.map((poll) => {
      const own = poll.votes.find((vote, i) => vote.isOwn || this.adopted.has(identifyVote(poll, vote, i)));
      return !own || own.isOwn ? poll : { ...poll, votes: poll.votes.map((vote) => (vote === own ? { ...vote, isOwn: true } : vote)) };
    });
  }

  private enqueue(work: () => Promise<void>): Promise<void> {
    this.queue = this.queue.then(work).catch((e: unknown) => this.store.dispatch({ error: failureOf(e).code }));
    return this.queue;
  }

  private async sealBody(kind: 'poll' | 'vote', fields: object): Promise<Body> {
    const sealed = await this.cipher.sealObject(kind, fields);
    return sealed ? { text: '', sealed } : { text: JSON.stringify(fields) };
  }

  // Any member can send garbage, so it raises no alarm about the node. The poll shows it as unreadable.
  private async openBody(kind: 'poll' | 'vote', { text, sealed }: Body, live: boolean): Promise<Opened> {
    const unreadable = { fields: {}, nonce: '' };
    try {
      if (sealed) return await this.cipher.openObject(kind, sealed) ?? unreadable;
      return await this.cipher.acceptsPlaintext(live) ? { fields: parseObject(utf8(text)), nonce: '' } : unreadable;
    } catch {
      return unreadable;
    }
  }

  private async openPoll(stored: StoredPoll, live: boolean): Promise<Poll> {
    const { fields, nonce } = await this.openBody('poll', stored, live);
    const content = parseContent(nonce ? fields : { ...fields, name: stored.name });
    const poll = { id: stored.id, content, nonce, isOwn: !!stored.own, hasEnded: !!stored.ended, votes: [] };
    return { ...poll, votes: await Promise.all(stored.votes.map((vote) => this.openVote(poll, vote, live))) };
  }

  private async openVote(poll: Poll, vote: Vote, live: boolean): Promise<OpenedVote> {
    const { fields: { poll: target, option }, nonce } = await this.openBody('vote', vote, live);
    const isValid = target === (poll.nonce || poll.id) && typeof option === 'number' && poll.content?.options[option] !== undefined;
    return { option: isValid ? option : null, nonce, isOwn: !!vote.own };
  }
}
