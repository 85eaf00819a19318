// Turns from: and in: into the filters of a query. The search service knows neither names nor titles.

import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import { foldSpelling } from '../../../lib/messaging/folding';
import { isAndOperator, splitFields } from '../../../lib/messaging/localquery';
import type { SearchQuery } from '../../../lib/messaging/search';
import { t } from '../../../ui/text/search';
import { joinNames, nameOf, titleOf } from '../people/names';
import { honorific } from './aliases';

/** The code of a failure whose message is for the user. */
export const badOperator = 'bad_operator';
const maxNamesShown = 3;
const maxFollowingWords = 7;

type Operator = 'from' | 'in';
/** The names of each account or space, by its ID. The first is shown. */
type Choices = Map<string, readonly string[]>;

const splitName = (name: string): string[] => foldSpelling(name.normalize('NFKC')).split(/[\s"\u05f4#_-]+/);

const isWholeName = (wanted: readonly string[], words: readonly string[]): boolean => words.join('') === wanted.join('');
const hasWords = (wanted: readonly string[], words: readonly string[]): boolean => wanted.every((word) => words.includes(word));
const isInName = (wanted: readonly string[], words: readonly string[]): boolean => words.join('').includes(wanted.join(''));

function filterChoices(operator: Operator, name: string, choices: Choices, matches: typeof hasWords): [string, readonly string[]][] {
  const wanted = splitName(operator === 'from' ? name.replace(honorific, '') : name).filter(Boolean);
  return wanted.length > 0 ? [...choices].filter(([, names]) => names.some((one) => matches(wanted, splitName(one)))) : [];
}

/** Prefers a whole name to some of its words, and those to any part of it. */
function selectChoice(operator: Operator, name: string, choices: Choices): string | undefined {
  for (const matches of [isWholeName, hasWords, isInName]) {
    const found = filterChoices(operator, name, choices, matches);
    if (found.length > 1) {
      throw new Failure(badOperator, t(`ambiguous.${operator}`, { name, names: joinNames(found.slice(0, maxNamesShown).map(([, names]) => names[0]!)) }));
    }
    if (found[0]) return found[0][0];
  }
  return undefined;
}

/** Returns how many of the fields that follow an unquoted name continue it. */
function countNameWords(operator: Operator, first: string, following: readonly string[], choices: Choices): number {
  const end = following.findIndex((field) => /^(?:AND$|OR$|-)|[":]/.test(field));
  const words = following.slice(0, end < 0 ? undefined : end).slice(0, maxFollowingWords);
  const isKnown = (name: string): boolean => [isWholeName, hasWords].some((matches) => filterChoices(operator, name, choices, matches).length > 0);
  return words.findLastIndex((_, i) => isKnown([first, ...words.slice(0, i + 1)].join(' '))) + 1;
}

/** The directory gets only `name`, because the words after it may be the rest of the query. */
async function listSenders(client: MessagingClient, name: string): Promise<Choices> {
  await client.directory.findMany(name.replace(honorific, ''), 0).catch(() => undefined); // offline, the cached people remain
  const choices: Choices = new Map(client.directory.listCached().map((person) => [person.account, [nameOf(client, person.account), person.name, person.email]]));
  for (const { webhooks } of client.spaces) {
    for (const [account, source] of webhooks) choices.set(account, [nameOf(client, account), source.name]);
  }
  return choices;
}

async function listSpaces(client: MessagingClient): Promise<Choices> {
  const unnamed = client.spaces.flatMap(({ info: { peer } }) => (peer && !client.directory.isCached(peer) ? [peer] : []));
  if (unnamed.length > 0) await client.directory.lookUp(...unnamed).catch(() => undefined);
  return new Map(client.spaces.map((space) => [space.id, [titleOf(client, space)]]));
}

export const createUnknownNameFailure = (operator: Operator, name: string): Failure => new Failure(badOperator, t(`unknown.${operator}`, { name }));

/** Returns the filter of an operator, and the number of following fields that belong to its name. */
async function resolveOperator(client: MessagingClient, operator: Operator, first: string, following: readonly string[]): Promise<[Partial<SearchQuery>, number]> {
  if (operator === 'from' && first.toLowerCase() === 'me') return [{ sender: client.account }, 0];
  const choices = await (operator === 'from' ? listSenders(client, first) : listSpaces(client));
  const count = countNameWords(operator, first, following, choices);
  const name = [first, ...following.slice(0, count)].join(' ');
  const id = selectChoice(operator, name, choices);
  if (operator === 'from') return [{ sender: id, mailFrom: name.replace(honorific, '') }, count];
  if (!id) throw createUnknownNameFailure(operator, name);
  return [{ space: id }, count];
}

/** An operator takes the place of the corresponding filter. Without other words, all selected messages match. */
export async function applyOperators(client: MessagingClient, query: SearchQuery): Promise<SearchQuery> {
  const fields = splitFields(query.text);
  const filters = new Map<Operator, Partial<SearchQuery>>();
  const words: string[] = [];
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    const [, minus, written, value = ''] = /^(-?)(from|in):[@#]?(.+)/i.exec(field) ?? [];
    const name = value.replaceAll('"', '').trim();
    if (!written || !name) {
      if (!isAndOperator(field, i, fields)) words.push(field);
      continue;
    }
    const operator = written.toLowerCase() as Operator;
    const unsupported = new Failure(badOperator, t('unsupported', { operator: `${operator}:` }));
    if (minus || filters.has(operator) || fields[i - 1] === 'OR' || fields[i + 1] === 'OR') throw unsupported;
    const [filter, count] = await resolveOperator(client, operator, name, value.includes('"') ? [] : fields.slice(i + 1));
    i += count;
    if (fields[i + 1] === 'OR') throw unsupported;
    filters.set(operator, filter);
  }
  return filters.size > 0 ? { ...query, ...filters.get('from'), ...filters.get('in'), text: words.join(' ') || '*' } : query;
}
