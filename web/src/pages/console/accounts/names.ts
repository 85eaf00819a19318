// Finds accounts and groups, and resolves their IDs to names.

import { fetchShareAddress } from '../../../lib/api';
import { isLoopbackHost } from '../../../lib/sharing';
import { parseXmppAccount } from '../../../lib/messaging/xmpp';
import type { Identity } from '../api/schema';
import { account, principal } from '../session';
import { api, useQuery } from '../ui';
import type { Choice, ChoiceSource } from './picker';

const maxLookup = 200;

/** Reports whether the console is signed in with an account that has one of the roles. */
export function hasRole(...roles: string[]): boolean {
  const current = principal.get();
  return current?.kind === 'account' && current.roles.some((role) => roles.includes(role));
}

export const isAdministrator = (): boolean => hasRole('admin', 'operator');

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

function toChoice({ id, name, email, domain }: Identity['DirectoryEntry'], ownDomain: string): Choice {
  return { value: `${id}@${domain ?? ownDomain}`, label: name, detail: email };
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
  return names.flatMap((value) => (found.has(toId(value)) ? [{ ...found.get(toId(value))!, value }] : []));
}

/** Adds the names of the accounts that a list mentions, by the value as it is written there. */
export async function lookUpNames(names: readonly (string | undefined)[]): Promise<Map<string, Choice>> {
  return new Map((await describeAccounts([...new Set(names)].filter((name) => name !== undefined))).map((choice) => [choice.value, choice]));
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
      : hasRole('admin', 'security', 'operator') ? (await api.get('/v1/users', { query: { ...query, order: 'match' } })).users : (await api.get('/v1/directory', { query })).entries;
    return entries.map((entry) => toChoice(entry, domain));
  },
  describe: describeAccounts,
};

const canListGroups = (): boolean => hasRole('admin', 'security', 'operator');

/** Groups by ID. With an admin token, which cannot list them, the ID is typed. */
export const groupChoices: ChoiceSource = {
  async search(search) {
    if (!canListGroups()) return /^g_[a-z0-9]+$/.test(search) ? [{ value: search, label: search }] : [];
    return (await api.get('/v1/groups', { query: { search, limit: 20 } })).groups.map(({ id, name }) => ({ value: id, label: name }));
  },
  async describe(ids) {
    const [missing, choices] = [new Set(canListGroups() ? ids : []), [] as Choice[]];
    for (let after = '', more = true; more && missing.size > 0;) {
      const { groups } = await api.get('/v1/groups', { query: { after, limit: 500 } });
      for (const { id, name } of groups) if (missing.delete(id)) choices.push({ value: id, label: name });
      [after, more] = [groups.at(-1)?.name ?? '', groups.length === 500];
    }
    return choices;
  },
};

/** Returns a page of PagedTable for a list whose cursor is a member of its last row. `rows` was requested with `limit + 1`. */
export function toPage<Row>(rows: readonly Row[], limit: number, cursorOf: (row: Row) => string): { rows: readonly Row[]; next?: string } {
  return rows.length > limit ? { rows: rows.slice(0, limit), next: cursorOf(rows[limit - 1]!) } : { rows };
}
