// Recognizes the mentions that are typed without choosing a suggestion.

import type { Person } from '../../lib/messaging/directory';
import { foldSpelling } from '../../lib/messaging/folding';
import { mentionAll, mentionHere } from '../../lib/messaging/wire';

export type Mentionable = Pick<Person, 'account' | 'name'>;

export interface TypedMention {
  readonly length: number;
  /** Several if members share the name. */
  readonly accounts: readonly string[];
}

const maxNameLength = 200;
const japanese = /[\p{sc=Han}\p{scx=Hiragana}\p{scx=Katakana}]/u;
const spaceInJapanese = new RegExp(`(?<=${japanese.source}) (?=${japanese.source})`, 'gu');
/** The rest of a word, a domain or a path. Japanese continues without a space. */
const continuation = new RegExp(`^(?:[_/]?(?!${japanese.source})[\\p{L}\\p{N}\\p{M}]|[\\w-]*\\.[a-z])`, 'u');
/** Two kanji or katakana of one word. The exceptions are the honorifics sama, dono, kun and shi. */
const compound = /^(?:\p{sc=Han}(?![\u69d8\u6bbf\u541b\u6c0f])\p{sc=Han}|[\p{sc=Katakana}\u30fc]{2})/u;

const groups = new Map([['all', mentionAll], ['channel', mentionAll], ['here', mentionHere]]);

const normalizeName = (name: string): string => name.normalize('NFKC').toLowerCase().replace(spaceInJapanese, '');
const foldName = (name: string): string => foldSpelling(normalizeName(name));

export const isGroupMention = (account: string): boolean => account === mentionAll || account === mentionHere;

/** Folds names as search does, and ignores the space in a Japanese name. A name that is spelled as typed wins. */
export class NameMatcher {
  private readonly members = new Map<string, Mentionable[]>();
  private readonly maxLength: number;

  constructor(members: readonly Mentionable[]) {
    for (const member of members) {
      const name = foldName(member.name.trim());
      this.members.set(name, [...this.members.get(name) ?? [], member]);
    }
    this.maxLength = Math.min(maxNameLength, 2 * Math.max(...[...groups.keys(), ...this.members.keys()].map(({ length }) => length)));
  }

  /** Returns the longest name or group that starts at an offset. */
  matchAt(text: string, start: number): TypedMention | null {
    for (let length = Math.min(this.maxLength, text.length - start); length > 0; length--) {
      const end = start + length;
      const name = foldName(text.slice(start, end));
      const rest = text.slice(end, end + maxNameLength);
      const typed = normalizeName(text.slice(start, end));
      const group = groups.get(typed);
      if ((!group && !this.members.has(name)) || continuation.test(rest)) continue;
      if (group && !/^-\w/.test(rest)) return { length, accounts: [group] };
      const named = (this.members.get(name) ?? []).filter((member) => /\s/.test(member.name) || !compound.test(text.slice(end - 1, end + 1)));
      const exact = named.filter((member) => normalizeName(member.name.trim()) === typed);
      if (named.length > 0) return { length, accounts: (exact.length > 0 ? exact : named).map(({ account }) => account) };
    }
    return null;
  }
}
