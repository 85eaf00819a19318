// Messages store a mention as an account and a typed emoji code as its emoji, so a query names those too.

import type { Directory, Person } from '../../../lib/messaging/directory';
import { foldSpelling } from '../../../lib/messaging/folding';

const maxAliases = 64;
const maxPeoplePerWord = 20;
const maxWords = 32;
const minPrefixLength = 3;
export const honorific = /(?<=.)(?:\u3055\u3093|\u3055\u307e|\u304f\u3093|\u69d8)$/u;

const foldName = (text: string): string => foldSpelling(text.normalize('NFKC'));

function hasName({ name }: Person, word: string): boolean {
  const [folded, wanted] = [foldName(name), foldName(word)];
  if (/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]{2}/u.test(wanted)) return folded.replaceAll(' ', '').includes(wanted.replaceAll(' ', ''));
  return ` ${folded} `.includes(wanted.length < minPrefixLength ? ` ${wanted} ` : ` ${wanted}`);
}

async function resolveWord(directory: Directory, word: string, named: readonly Person[]): Promise<string[]> {
  const code = /^:([\w+-]+):$/.exec(word)?.[1];
  if (code) {
    const emoji = (await import('../emoji/catalog')).findByCode(code.toLowerCase());
    return emoji ? [emoji.text] : [];
  }
  const name = word.replace(/^@|"/g, '').replace(honorific, '');
  const people = [...named, ...directory.listCached().filter((person) => hasName(person, name))];
  return [...new Set(people.map(({ account }) => `<@${account}>`))].slice(0, maxPeoplePerWord);
}

/** Only a word that begins with an at sign is sent to the directory, which must not learn the rest of a query. */
export async function findAliases(directory: Directory, text: string): Promise<Record<string, string[]>> {
  const words = [...new Set(text.normalize('NFKC').match(/"[^"]+"|:[\w+-]+:|[^\s"-][^\s"]*/g))].slice(0, maxWords);
  // Offline, the words still match as text.
  const named = await Promise.all(words.map(async (word) => (/^@./.test(word) ? directory.findMany(word.slice(1).replace(honorific, ''), 0).catch(() => []) : [])));
  const resolved = await Promise.all(words.map(async (word, i) => [word, await resolveWord(directory, word, named[i]!).catch(() => [])] as const));
  const found = resolved.filter(([, aliases]) => aliases.length > 0);
  return Object.fromEntries(found.map(([word, aliases]) => [word, aliases.slice(0, Math.floor(maxAliases / found.length))]));
}
