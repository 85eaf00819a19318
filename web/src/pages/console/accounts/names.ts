// Finds accounts and groups, and resolves their IDs to names.

import { fetchShareAddress } from '../../../lib/api';
import { isLoopbackHost } from '../../../lib/sharing';
import { parseXmppAccount } from '../../../lib/messaging/xmpp';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { account, principal } from '../session';
import { api, useQuery } from '../ui';
import type { Choice, ChoiceSource } from './picker';

const shared = consoleText('accounts/shared');

const maxLookup = 200;
const maxIdsInQuery = 40;

/** Reports whether the console is signed in with an account that has one of the roles. */
export function hasRole(...roles: string[]): boolean {
  const current = principal.get();
  return current?.kind === 'account' && current.roles.some((role) => roles.includes(role));
}

export const isAdministrator = (): boolean => hasRole('admin', 'operator');
const canListAccounts = (): boolean => hasRole('admin', 'security', 'operator');

/** Returns the origin of the web client, which differs from the console's. */
export async function readClientOrigin(): Promise<string> {
  return new URL((await api.get('/admin/v1/session')).url).origin;
}

/** Returns the origin for links that other people open: the LAN address in place of localhost. */
export async function readShareOrigin(): Promise<string> {
  const origin = await readClientOrigin();
  const address = isLoopbackHost(new URL(origin).hostname) ? await fetchShareAddress().catch(() => null) : null;
  return address?.url ?? origin;
}

/** Returns the domain of the signed-in account's organization. */
export async function readDomain(): Promise<string> {
  return (await account.do.accountName()).split('@')[1] ?? '';
}

function toChoice({ id, name, email, domain, removed }: Identity['DirectoryEntry'], ownDomain: string): Choice {
  return { value: `${id}@${domain ?? ownDomain}`, label: name || email, detail: email, isDeleted: removed };
}

/** Looks up IDs in parts that fit a query string. Without the role for it, it finds nothing. */
async function lookUpInParts<T>(ids: readonly string[], lookUp: (part: string[]) => Promise<readonly T[]>): Promise<T[]> {
  const found: T[] = [];
  for (const rest = canListAccounts() ? [...new Set(ids)] : []; rest.length > 0;) found.push(...await lookUp(rest.splice(0, maxIdsInQuery)));
  return found;
}

/** Resolves IDs, with or without `@DOMAIN`. The accounts of an unreachable organization keep their IDs. */
async function describeAccounts(names: readonly string[]): Promise<Choice[]> {
  if (principal.get()?.kind !== 'account') return [];
  const domain = await readDomain();
  const toId = (name: string): string => (name.endsWith(`@${domain}`) ? name.slice(0, -domain.length - 1) : name);
  const ids = [...new Set(names.filter((name) => /^[ub]_[a-z0-9]+(@[a-z0-9.-]+)?$/.test(name)).map(toId))];
  const found = new Map<string, Choice>(names.filter(parseXmppAccount).map((value) => [value, { value, label: parseXmppAccount(value), detail: 'XMPP' }]));
  for (const isExternal of [false, true]) {
    for (const rest = ids.filter((id) => id.includes('@') === isExternal); rest.length > 0;) {
      const { entries } = await api.post('/v1/directory/lookup', { body: { ids: rest.splice(0, maxLookup) } }).catch(() => ({ entries: [] }));
      for (const choice of entries.map((entry) => toChoice(entry, domain))) found.set(toId(choice.value), choice);
    }
  }
  const unknown = ids.filter((id) => !id.includes('@') && !found.has(id));
  const deleted = await lookUpInParts(unknown, async (part) => (await api.get('/v1/deleted-users', { query: { ids: part } })).entries).catch(() => []);
  for (const entry of deleted) found.set(entry.id, toChoice(entry, domain));
  return names.flatMap((value) => (found.has(toId(value)) ? [{ ...found.get(toId(value))!, value }] : []));
}

/** A deleted group has that in its label, because a rule that names it applies to nobody. */
async function describeGroups(ids: readonly string[]): Promise<Choice[]> {
  const groups = await lookUpInParts(ids.filter((id) => /^g_[a-z0-9]+$/.test(id)), async (part) => (await api.get('/v1/group-names', { query: { ids: part } })).groups);
  return groups.map(({ id, name, deleted }) => ({ value: id, label: deleted ? shared('deletedName', { name }) : name }));
}

/** Adds the names of the accounts and groups that a list mentions, by the value as it is written there. */
export async function lookUpNames(names: readonly (string | undefined)[]): Promise<Map<string, Choice>> {
  const wanted = [...new Set(names)].filter((name) => name !== undefined);
  const choices = await Promise.all([describeAccounts(wanted), describeGroups(wanted).catch(() => [])]);
  return new Map(choices.flat().map((choice) => [choice.value, choice]));
}

/** Returns a function that maps an account to its name, or to itself until that is known. */
export function useNames(names: readonly (string | undefined)[]): (name: string) => string {
  const { data } = useQuery(() => lookUpNames(names), [names]);
  return (name) => data?.get(name)?.label ?? name;
}

/** Accounts as USER@DOMAIN. That form can also be typed, for an account that is deleted or external. */
export const accountChoices: ChoiceSource = {
  async search(search) {
    if (/^[ub]_[a-z0-9]+@[a-z0-9.-]+$/.test(search)) return [(await describeAccounts([search]))[0] ?? { value: search, label: search }];
    if (principal.get()?.kind !== 'account') return [];
    const [domain, query] = [await readDomain(), { search, limit: 20 }];
    const entries = hasRole('compliance') ? (await api.get('/v1/custodians', { query })).entries
      : canListAccounts() ? (await api.get('/v1/users', { query: { ...query, order: 'match' } })).users : (await api.get('/v1/directory', { query })).entries;
    return entries.map((entry) => toChoice(entry, domain));
  },
  describe: describeAccounts,
};

/** Also finds deleted accounts whose names have not been erased, as `accountChoices` does for compliance officers. */
export const anyAccountChoices: ChoiceSource = {
  async search(search) {
    const existing = await accountChoices.search(search);
    if (!canListAccounts() || hasRole('compliance')) return existing;
    const [domain, { entries }] = await Promise.all([readDomain(), api.get('/v1/deleted-users', { query: { search, limit: 4 } })]);
    return existing.toSpliced(4, 0, ...entries.map((entry) => toChoice(entry, domain))); // among the first, which a picker shows
  },
  describe: describeAccounts,
};

/** Groups by ID. With an admin token, which cannot list them, the ID is typed. */
export const groupChoices: ChoiceSource = {
  async search(search) {
    if (!canListAccounts()) return /^g_[a-z0-9]+$/.test(search) ? [{ value: search, label: search }] : [];
    return (await api.get('/v1/groups', { query: { search, limit: 20 } })).groups.map(({ id, name }) => ({ value: id, label: name }));
  },
  describe: describeGroups,
};

/** Returns a page of PagedTable for a list whose cursor is a member of its last row. `rows` was requested with `limit + 1`. */
export function toPage<Row>(rows: readonly Row[], limit: number, cursorOf: (row: Row) => string): { rows: readonly Row[]; next?: string } {
  return rows.length > limit ? { rows: rows.slice(0, limit), next: cursorOf(rows[limit - 1]!) } : { rows };
}
