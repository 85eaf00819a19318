// Names and avatars of accounts and spaces.

import { language, raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import { avatar } from '../../ui/parts';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Person } from '../../lib/messaging/directory';
import type { Space } from '../../lib/messaging/space';
import { domainOf } from '../../lib/messaging/wire';
import type { Presence } from '../../lib/messaging/wire';

export function isExternal(client: MessagingClient, account: string): boolean {
  return domainOf(account) !== domainOf(client.account);
}

export function nameOf(client: MessagingClient, account: string): Text {
  const person = client.directory.get(account);
  if (person) return raw(person.name);
  if (isExternal(client, account)) return m('externalAccount', { domain: domainOf(account) });
  return person === null ? m('deletedAccount') : raw('…');
}

export function listNames(client: MessagingClient, accounts: readonly string[]): string {
  return new Intl.ListFormat(language()).format(accounts.map((account) => nameOf(client, account)));
}

export function titleOf(client: MessagingClient, space: Space): Text {
  const { peer, title, titleUnreadable, host } = space.info;
  return peer ? nameOf(client, peer) : titleUnreadable ? m('titleUnreadable') : title.trim() ? raw(title) : host ? m('hostedSpace', { domain: host }) : m('untitled');
}

export function describePresence(presence: Presence): Text {
  return m(presence === 'offline' ? 'presenceOffline' : presence);
}

/** Groups are square, and people are round with their presence. */
export function badgeAvatar(name: string, group: boolean, presence?: Presence): HTMLElement {
  const dot = presence ? h('span', { class: 'msg-presence', role: 'img', label: describePresence(presence), title: describePresence(presence), data: { presence } }) : null;
  return h('span', { class: `msg-avatar${group ? ' group' : ''}` }, avatar(name), dot);
}

/** For an account, the tag also names the domain: another organization chooses its users' names freely. */
export const externalTag = (account?: string): HTMLElement =>
  h('span', { class: 'msg-tag external' }, account ? m('externalOf', { domain: domainOf(account) }) : m('external'));

/** The lines below a name: the address and, for a federated account, the organization. */
export function describeAffiliation(person: Person | null | undefined): HTMLElement[] {
  const lines = [person?.email ?? ''];
  if (person?.organization) {
    const domain = domainOf(person.account);
    lines.push(person.organization === domain ? domain : `${domain} · ${person.organization}`);
  }
  return lines.map((line) => h('span', { class: 'help' }, raw(line)));
}

/** Matches regardless of case and of character width. */
export function matchesQuery(text: string, query: string): boolean {
  const fold = (s: string): string => s.normalize('NFKC').toLowerCase();
  return fold(text).includes(fold(query));
}
