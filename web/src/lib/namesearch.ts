// Searches names and titles, as the identity service does in feature/identity/search.

import { foldSpelling } from './messaging/folding';

/** The ranks of a match, best first. `folded` has all words of the name, in any order and spelling. */
export const ranks = { address: 0, name: 1, folded: 2, words: 3, prefixes: 4, substrings: 5, none: 6 } as const;

export interface Named {
  readonly name: string;
  readonly email?: string;
}

export const splitWords = (text: string): string[] => foldSpelling(text.normalize('NFKC')).split(/[\s,\u3001\u30fb()"]+/).filter(Boolean);

/** Names in Han, kana and Hangul are written with and without spaces. */
const joinWords = (words: readonly string[]): string => words.join(' ').replace(/(?<=[\u2e80-\uffff]) (?=[\u2e80-\uffff])/g, '');

/** Reports whether each wanted word has a word of its own. */
function pairWords(words: readonly string[], wanted: readonly string[], matches: (word: string, wanted: string) => boolean): boolean {
  const rest = [...words];
  return [...wanted].sort((a, b) => b.length - a.length).every((part) => {
    const index = rest.findIndex((word) => matches(word, part));
    return index >= 0 && rest.splice(index, 1).length > 0;
  });
}

/** A whole address is not found inside a longer one, which is someone else's. */
const matchesAddress = (address: string, word: string): boolean => (/^[^@]+@.*\./.test(word) ? address.startsWith(word) : address.includes(word));

/** Apostrophes, hyphens and dots, unless they are part of a number. */
const joiners = /['\u2018\u2019\u02bb\u02bc\u2010\u2013.-]+(\D|$)/g;

/** O'Neil is also found as "oneil" and "o neil", and Jean Pierre as "Jean-Pierre". An address must match as typed. */
export function rankName(named: Named, query: string): number {
  const typed = rankSpelling(named, query);
  const [name, text] = [named.name.normalize('NFKC'), query.normalize('NFKC')];
  if (text.includes('@') || `${name} ${text}`.search(joiners) < 0 || splitWords(text.replace(joiners, '$1')).length === 0) return typed;
  const rankWith = (gap: string): number => rankSpelling({ name: name.replace(joiners, `${gap}$1`) }, text.replace(joiners, `${gap}$1`));
  let split = rankWith(' ');
  // The query may begin an address, as in "t-sato". Its parts must then be whole words, and come last.
  if (text.search(joiners) >= 0) split = split <= ranks.words ? ranks.substrings : ranks.none;
  return Math.min(typed, Math.max(ranks.folded, Math.min(rankWith(''), split)));
}

function rankSpelling({ name, email = '' }: Named, query: string): number {
  const wanted = splitWords(query);
  if (wanted.length === 0) return ranks.substrings;
  const [words, address] = [splitWords(name), foldSpelling(email)];
  const [whole, wholeQuery, typed] = [joinWords(words), joinWords(wanted), query.trim().normalize('NFKC').toLowerCase()];
  if (!wanted.every((word) => whole.includes(word) || matchesAddress(address, word))) return ranks.none;
  if (typed === email) return ranks.address;
  if (typed === name.toLowerCase()) return ranks.name;
  const hasWords = pairWords(words, wanted, (word, part) => word === part);
  if (whole === wholeQuery || (hasWords && words.length === wanted.length)) return ranks.folded;
  if (hasWords) return ranks.words;
  const begins = whole.startsWith(wholeQuery) || address.startsWith(wholeQuery) || pairWords(words, wanted, (word, part) => word.startsWith(part));
  return begins ? ranks.prefixes : ranks.substrings;
}

/** Matches if each word of the query occurs in the text. */
export const matchesQuery = (text: string, query: string): boolean => rankName({ name: text }, query) < ranks.none;

/** Returns the matches of at least a rank, best first. */
export function sortMatches<T extends Named>(items: readonly T[], query: string, worst: number = ranks.substrings): T[] {
  return items.map((item) => ({ item, rank: rankName(item, query) })).filter(({ rank }) => rank <= worst)
    .sort((a, b) => a.rank - b.rank).map(({ item }) => item);
}

/** Omits items, and with an exact match among them all partial ones, which Enter would choose in its place. */
export function omitMatches<T extends Named>(items: readonly T[], query: string, isOmitted: (item: T) => boolean): T[] {
  const isExact = (item: T): boolean => rankName(item, query) <= ranks.folded;
  const onlyExact = items.some((item) => isOmitted(item) && isExact(item));
  return items.filter((item) => !isOmitted(item) && (!onlyExact || isExact(item)));
}

/** After a space, the text may have gone on, and Enter must then send it. Only the beginnings of words match there. */
export function suggestMentions<T extends Named>(items: readonly T[], query: string): T[] {
  if (!/\s/.test(query)) return sortMatches(items, query);
  return sortMatches(items, query, ranks.prefixes).filter((item) => !/\s$/.test(query) || rankName(item, query) > ranks.folded);
}
