// The avatars, tags and addresses that identify an account.

import type { VNode } from 'preact';
import { isBot } from '../../../lib/account/identity';
import type { Person } from '../../../lib/messaging/directory';
import { domainOf } from '../../../lib/messaging/wire';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import { joinClasses } from '../../../ui/classes';
import { m } from '../../../ui/text/messaging';
import { PresenceDot } from '../presence/labels';
import { AccountAvatar } from './photo';

/** A person is round and has a presence indicator. A group has an empty `account`, and is square. */
export function PresenceAvatar({ name, account }: { name: string; account: string }): VNode {
  return (
    <span class={joinClasses('msg-avatar', !account && 'group')}>
      <AccountAvatar name={name} account={account} />
      {account && <PresenceDot account={account} />}
    </span>
  );
}

export function BotTag({ account }: { account: string }): VNode | null {
  return isBot(account) ? <span class="msg-tag bot" title={m('botHelp')}>{m('bot')}</span> : null;
}

/** For an account, the tag also names the domain: another organization chooses its users' names freely. */
export function ExternalTag({ account }: { account?: string }): VNode {
  return <span class="msg-tag external">{account ? m('externalOf', { domain: isXmppContact(account) ? 'XMPP' : domainOf(account) }) : m('external')}</span>;
}

/** The lines below a name: the address and, for a federated account, the organization. */
export function Affiliation({ person: { account, email, organization } }: { person: Person }): VNode {
  const domain = domainOf(account);
  return (
    <>
      <span class="help">{email}</span>
      {organization && <span class="help">{organization === domain ? domain : `${domain} · ${organization}`}</span>}
    </>
  );
}

export function PersonSummary({ person }: { person: Person }): VNode {
  return (
    <>
      <AccountAvatar name={person.name} account={person.account} />
      <span class="msg-lines">
        <span class="msg-tagged"><span>{person.name}</span><BotTag account={person.account} />{person.organization !== undefined && <ExternalTag />}</span>
        <Affiliation person={person} />
      </span>
    </>
  );
}
