// Searching a log by the name or address of an account, which its records have as an ID.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { anyAccountChoices } from '../accounts/names';
import { formatChoice } from '../accounts/picker';
import type { Choice } from '../accounts/picker';
import { Notice, useQuery } from '../ui';

const t = consoleText('accounts/audit');

const readId = ({ value }: Choice): string => value.replace(/@.*/, '');

/** Returns the accounts with this email address or full name, including deleted ones. */
async function findExactMatches(text: string): Promise<Choice[]> {
  const wanted = text.toLowerCase();
  const choices = wanted ? await anyAccountChoices.search(text).catch(() => []) : [];
  return choices.filter(({ label, detail }) => detail === wanted || label.toLowerCase() === wanted);
}

/** Returns the ID of the one account with this email address or full name, or else the text. An existing account precedes deleted ones. */
export async function resolveAccount(text: string): Promise<string> {
  const matches = await findExactMatches(text);
  const existing = matches.filter(({ isDeleted }) => !isDeleted);
  const [match, another] = existing.length > 0 ? existing : matches;
  return match && !another ? readId(match) : text;
}

/** Gives the IDs to search for if several accounts have had a name or address. */
export function NamesakeNotice({ search }: { search: string }): VNode | null {
  const { data: matches = [] } = useQuery(() => findExactMatches(search), [search]);
  if (matches.length < 2) return null;
  return <Notice title={t('namesakes')}>{matches.map((match) => <p key={match.value}>{formatChoice(match)} {match.detail} <code>{readId(match)}</code></p>)}</Notice>;
}
