// Turns from: and in: into the filters of a query. The search service knows neither names nor titles.

import { Failure } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import { foldSpelling } from '../../../lib/messaging/folding';
import { splitFields } from '../../../lib/messaging/localquery';
import type { SearchQuery } from '../../../lib/messaging/search';
import { t } from '../../../ui/text/search';
import { joinNames, nameOf, titleOf } from '../people/names';
import { honorific } from './aliases';

/** The code of a failure whose message is for the user. */
export const badOperator = 'bad_operator';
const maxNamesShown = 3;

type Operator = 'from' | 'in';
/** The names of each account or space, by its ID. The first is shown. */
type Choices = Map<string, readonly string[]>;

const splitName = (name: string): string[] => foldSpelling(name.normalize('NFKC')).split(/[\s"\u05f4#_-]+/);

/** Prefers a whole name to one of its words, and that to any part of it. */
function selectChoice(operator: Operator, name: string, choices: Choices): string {
  const wanted = splitName(name).join('');
  const rules: ((words: string[]) => boolean)[] = [
    (words) => words.join('') === wanted, (words) => words.includes(wanted), (words) => words.join('').includes(wanted),
  ];
  for (const matches of wanted ? rules : []) {
    const found = [...choices].filter(([, names]) => names.map(splitName).some(matches));
    if (found.length > 1) {
      throw new Failure(badOperator, t(`ambiguous.${operator}`, { name, names: joinNames(found.slice(0, maxNamesShown).map(([, names]) => names[0]!)) }));
    }
    if (found[0]) return found[0][0];
  }
  throw new Failure(badOperator, t(`unknown.${operator}`, { name }));
}

async function findSender(client: MessagingClient, name: string): Promise<string> {
  if (name.toLowerCase() === 'me') return client.account;
  await client.directory.findMany(name, 0).catch(() => undefined); // offline, the cached people remain
  const choices: Choices = new Map(client.directory.listCached().map((person) => [person.account, [nameOf(client, person.account), person.name, person.email]]));
  for (const { webhooks } of client.spaces) {
    for (const [account, source] of webhooks) choices.set(account, [nameOf(client, account), source.name]);
  }
  return selectChoice('from', name, choices);
}

async function findSpace(client: MessagingClient, name: string): Promise<string> {
  const unnamed = client.spaces.flatMap(({ info: { peer } }) => (peer && !client.directory.isCached(peer) ? [peer] : []));
  if (unnamed.length > 0) await client.directory.lookUp(...unnamed).catch(() => undefined);
  return selectChoice('in', name, new Map(client.spaces.map((space) => [space.id, [titleOf(client, space)]])));
}

/** An operator takes the place of the corresponding filter. Without other words, all selected messages match. */
export async function applyOperators(client: MessagingClient, query: SearchQuery): Promise<SearchQuery> {
  const names: Partial<Record<Operator, string>> = {};
  const words = splitFields(query.text).filter((field, i, fields) => {
    const [, minus, written, value] = /^(-?)(from|in):[@#]?(.+)/i.exec(field) ?? [];
    const name = value?.replaceAll('"', '').trim();
    if (!written || !name) return true;
    const operator = written.toLowerCase() as Operator;
    if (minus || names[operator] || fields[i - 1] === 'OR' || fields[i + 1] === 'OR') throw new Failure(badOperator, t('unsupported', { operator: `${operator}:` }));
    names[operator] = name;
    return false;
  });
  if (!names.from && !names.in) return query;
  return {
    ...query,
    text: words.join(' ') || '*',
    sender: names.from ? await findSender(client, names.from.replace(honorific, '')) : query.sender,
    space: names.in ? await findSpace(client, names.in) : query.space,
  };
}
