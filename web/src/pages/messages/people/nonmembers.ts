// Finds the colleagues whom a message names with an at sign, although they are not members.

import type { Person } from '../../../lib/messaging/directory';
import { listUnresolvedMentions } from '../mentions';
import { NameMatcher } from '../typedmentions';
import type { Mentionable } from '../typedmentions';

const maxSearches = 3;
/** Only the start of a name is sent to the directory. Japanese continues without a space. */
const nameStart = /^(?:[\p{sc=Han}\p{scx=Hiragana}\p{scx=Katakana}]{1,2}|[\p{L}\d'-]{2,30})/u;

const addFirstNames = (people: readonly Mentionable[]): Mentionable[] => [...people, ...people.map(({ account, name }) => ({ account, name: name.split(/\s/)[0] ?? '' }))];

/** `encoded` is the text as it is sent, and `members` includes the sender. */
export async function findMentionedNonMembers(encoded: string, members: readonly Mentionable[], find: (text: string) => Promise<readonly Person[]>): Promise<string[]> {
  const [wholeNames, firstNames] = [new NameMatcher(members), new NameMatcher(addFirstNames(members))];
  const offsets = listUnresolvedMentions(encoded).filter((offset) => !wholeNames.matchAt(encoded, offset)).slice(0, maxSearches);
  const found = await Promise.all(offsets.map(async (offset) => {
    const [start] = nameStart.exec(encoded.slice(offset)) ?? [];
    const others = start ? (await find(start)).filter(({ account }) => !members.some((member) => member.account === account)) : [];
    const match = new NameMatcher(others).matchAt(encoded, offset);
    if (match || firstNames.matchAt(encoded, offset)) return match?.accounts ?? [];
    const accounts = new NameMatcher(addFirstNames(others)).matchAt(encoded, offset)?.accounts ?? [];
    return accounts.length === 1 ? accounts : [];
  }));
  return [...new Set(found.flat())];
}
