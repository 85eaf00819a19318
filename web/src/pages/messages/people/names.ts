// The names of accounts and spaces.

import type { MessagingClient } from '../../../lib/messaging/client';
import { isSource } from '../../../lib/messaging/source';
import type { Space } from '../../../lib/messaging/space';
import { domainOf } from '../../../lib/messaging/wire';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/incoming';
import { m } from '../../../ui/text/messaging';

export function isExternal(client: MessagingClient, account: string): boolean {
  return domainOf(account) !== domainOf(client.account);
}

function nameWebhook(client: MessagingClient, account: string): string {
  const source = client.spaces.find(({ webhooks }) => webhooks.has(account))?.webhooks.get(account);
  return source ? t(source.mail ? 'mail.sender' : 'sender', { name: source.name }) : t('unknownSender');
}

/** Returns the address that tells an account from others with a similar name, or '' if the name is enough. */
export function findQualifier({ directory }: MessagingClient, account: string): string {
  const person = isSource(account) || isXmppContact(account) ? null : directory.get(account);
  if (!person || !directory.isAmbiguous(person)) return '';
  // Another organization chooses its users' addresses freely.
  if (person.organization !== undefined && domainOf(person.email) !== domainOf(account)) return `${person.email} · ${domainOf(account)}`;
  return person.name === person.email ? '' : person.email || account;
}

export function nameOf(client: MessagingClient, account: string): string {
  const [name, qualifier] = [findBareName(client, account), findQualifier(client, account)];
  return qualifier ? `${name} (${qualifier})` : name;
}

/** For places that show the address themselves. */
export function findBareName(client: MessagingClient, account: string): string {
  if (isSource(account)) return nameWebhook(client, account);
  const person = client.directory.get(account);
  if (person) return person.name;
  if (isExternal(client, account)) return m('externalAccount', { domain: domainOf(account) });
  return person === null ? m('deletedAccount') : '…';
}

export function listNames(client: MessagingClient, accounts: readonly string[]): string[] {
  return accounts.map((account) => nameOf(client, account));
}

export function joinNames(names: readonly string[]): string {
  return new Intl.ListFormat(language()).format(names);
}

function nameDirectSpace(client: MessagingClient, peer: string): string {
  const name = client.directory.getFormerName(peer);
  return name ? m('deletedPeer', { name }) : nameOf(client, peer);
}

export function titleOf(client: MessagingClient, space: Space): string {
  const { peer, title, titleUnreadable, host } = space.info;
  if (peer) return nameDirectSpace(client, peer);
  if (titleUnreadable) return m('titleUnreadable');
  if (title.trim()) return title;
  return host ? m('hostedSpace', { domain: host }) : m('untitled');
}
