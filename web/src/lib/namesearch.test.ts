import { expect, test } from 'vitest';
import { matchesQuery, omitMatches, rankName, ranks, sortMatches, suggestMentions } from './namesearch';

const people = [
  ['adrian.young', 'Adrian Young'], ['a1', 'Ianthe Davis'], ['ian.young', 'Ian Young'], ['e0', 'Jose Garcia'], ['e1', 'José García'],
  ['e2', 'Okafor, Ngozi'], ['e3', 'Élodie LEFÈVRE'], ['e4', 'Mary Ann O’Neil'], ['e5', '髙橋 健'],
].map(([user, name]) => ({ name: name!, email: `${user}@example.org` }));
const listNames = (found: typeof people) => found.map(({ name }) => name);

test.each([
  ['ian.young@example.org', 'Ian Young'], ['young ian', 'Ian Young'], ['Ian', 'Ian Young'], ['José García', 'José García'], ['jose garcia', 'Jose Garcia'],
  ['Ngozi Okafor', 'Okafor, Ngozi'], ['lefevre elodie', 'Élodie LEFÈVRE'], ["Mary O'Neil", 'Mary Ann O’Neil'], ['高橋', '髙橋 健'], ['高橋健', '髙橋 健'],
])('the best match of "%s" is %s', (query, name) => {
  expect(sortMatches(people, query)[0]?.name).toBe(name);
});

test('an address is not found inside another', () => {
  expect(['an.young@example.org', 'ian.young@example.o', '@example.org'].map((query) => sortMatches(people, query).length)).toEqual([0, 1, people.length]);
});

test('a title is found by its words', () => {
  expect(['equipe 2', 'été équipe', 'equipe 3'].map((query) => matchesQuery('Équipe d’été 2027', query))).toEqual([true, true, false]);
});

test('nobody takes the place of an exact match who is a member already', () => {
  const offer = (query: string) => listNames(omitMatches(sortMatches(people, query), query, ({ name }) => name === 'Ian Young'));
  expect(['ian.young@example.org', 'Ian Young', 'young'].map(offer)).toEqual([[], [], ['Adrian Young']]);
});

test.each(['高橋', '高橋 ', '高橋\u3000', '高橋 健', '高橋健'])('the mention "%s" finds a Japanese name', (query) => {
  expect(listNames(suggestMentions(people, query))).toEqual(['髙橋 健']);
});

test.each(['髙橋 健 ', 'Ian Young ', 'Ian i', 'Mary e'])('the text has gone on after the mention "%s"', (query) => {
  expect(suggestMentions(people, query)).toEqual([]);
});

test.each([
  ['oneil', "Pat O'Neil", ranks.words], ['pat oneil', 'Pat O’Neil', ranks.folded], ['pat o neil', 'Pat OʼNeil', ranks.folded], ["o'neil", 'Pat ONeil', ranks.words],
  ['smithjones', 'Ann Smith-Jones', ranks.words], ['ann jones', 'Ann Smith‑Jones', ranks.words], ['jean-pierre', 'Jean Pierre Roy', ranks.substrings],
  ['jr ewing', 'J.R. Ewing', ranks.folded], ['st. john', 'Ava St John', ranks.words],
  ['t-sato', 'Taro Sato', ranks.none], ['-', 'Taro Sato', ranks.none], ['1.2', 'Room 12', ranks.none], ['a.b@x.org', 'ab@x.org', ranks.none],
])('"%s" has for %s the rank %d', (query, name, rank) => {
  expect(rankName({ name }, query)).toBe(rank);
});
