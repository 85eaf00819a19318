// Finds members of a large space. The directory knows the names, and the KMS knows who is a member.

import { useLayoutEffect, useState } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import { maxFound } from '../../../lib/messaging/directory';
import type { SelectedMember } from '../../../lib/messaging/memberpages';
import type { Space } from '../../../lib/messaging/space';
import { rankName, ranks } from '../../../lib/namesearch';
import { useMessaging } from '../context';
import { nameOf } from '../people/names';
import { loadUnlistedMembers } from './unlisted';

const debounceMs = 150;
/** A search reads pages of the directory until it reaches one of these limits. */
const enoughMembers = 20;
const maxDirectoryPages = 10;
const maxTypedNames = 10;
const typedNamesTimeoutMs = 5000;
/** The start of a name after an at sign: kanji and katakana, hiragana, or a word and the next one. */
const typedNameSyntax = /(?<![\p{sc=Latin}\d])@(?!(?:all|here|channel)\b)([\p{sc=Han}\p{sc=Katakana}\u30fc]{1,3}|\p{sc=Hiragana}{1,3}|[\p{L}\d'-]+)( [\p{L}\d'-]+)?/gu;

export function matchesMember(client: MessagingClient, account: string, text: string): boolean {
  return rankName(client.directory.get(account) ?? { name: '' }, text) < ranks.none;
}

/** `partial` says that there may be further matches. */
export async function searchMembers(client: MessagingClient, space: Space, text: string): Promise<{ members: SelectedMember[]; partial: boolean }> {
  const { pages } = space.members;
  const candidates = new Set([...pages.recent.map(({ account }) => account), ...await loadUnlistedMembers(client, space)]);
  const known = [...candidates].filter((account) => matchesMember(client, account, text))
    .sort((a, b) => nameOf(client, a).localeCompare(nameOf(client, b)));
  const members = new Map<string, SelectedMember>();
  let partial = true;
  for (let page = 0; partial && page < maxDirectoryPages && members.size < enoughMembers; page++) {
    const people = await client.directory.findMany(text, page * maxFound);
    partial = people.length === maxFound;
    const authIds = [...new Set([...people.map(({ account }) => account), ...(page === 0 ? known.slice(0, maxFound) : [])])];
    for (const member of await pages.select({ authIds })) members.set(member.account, member);
  }
  return { members: [...members.values()], partial: partial || known.length > maxFound };
}

/** Returns the members whom a text may mention by name. Offline, it finds none. */
export async function findTypedMembers(client: MessagingClient, space: Space, text: string): Promise<SelectedMember[]> {
  const searches = [...text.normalize('NFKC').matchAll(typedNameSyntax)].slice(0, maxTypedNames).map(async ([, first = '', second]) => {
    const { members, partial } = await searchMembers(client, space, first);
    return partial && second ? [...members, ...(await searchMembers(client, space, first + second)).members] : members;
  });
  const timeout = new Promise<never[]>((resolve) => { setTimeout(resolve, typedNamesTimeoutMs, []); });
  return (await Promise.race([Promise.all(searches), timeout]).catch(() => [])).flat();
}

/** Returns the text once the user has paused. */
export function useSettledText(text: string): string {
  const [settled, setSettled] = useState(text);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setSettled(text), debounceMs);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** Adds the members who match a mention that is being typed to `Members.current`. */
export function useMentionSearch(space: Space, typed = ''): void {
  const { client } = useMessaging();
  const text = useSettledText(space.members.isPaged ? typed.trim() : '');
  useLayoutEffect(() => {
    if (!text) return;
    let isLatest = true; // the many matches of a shorter text would displace those of this one
    loadUnlistedMembers(client, space).then(() => (isLatest ? searchMembers(client, space, text) : null)).catch(() => undefined); // the next keystroke tries again
    return () => { isLatest = false; };
  }, [space, text]);
}
