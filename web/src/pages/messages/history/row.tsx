import type { VNode } from 'preact';
import type { Message } from '../../../lib/messaging/message';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { language } from '../../../ui/i18n';
import { memberText } from '../../../ui/text/members';
import { m } from '../../../ui/text/messaging';
import { useSelector } from '../context';
import { memoByContent } from '../memo';
import { joinNames, listNames, nameOf } from '../people/names';
import { isSameDay, maxNamedAccounts } from './items';
import type { HistoryItem } from './items';
import { MessageRow, PendingRow, describeReplies } from './message';
import type { RowHost } from './message';

interface HistoryRowProps {
  readonly item: HistoryItem;
  readonly host: RowHost;
  readonly highlighted: boolean;
}

/** One item of a history. It does not render with the list unless it has changed, and its failure affects no other row. */
export const HistoryRow = memoByContent((props: HistoryRowProps) => <ErrorBoundary>{renderItem(props)}</ErrorBoundary>);

function renderItem({ item, host, highlighted }: HistoryRowProps): VNode {
  switch (item.type) {
    case 'day': return <DayDivider date={item.date} />;
    case 'unread': return <p class="msg-divider unread">{m('newMessages')}</p>;
    case 'replies': return <p class="msg-divider">{describeReplies(item.count)}</p>;
    case 'notice': return <MembershipNotice message={item.message} />;
    case 'message': return <MessageRow host={host} message={item.message} continued={item.continued} highlighted={highlighted} />;
    case 'pending': return <PendingRow space={host.space} entry={item.entry} continued={item.continued} />;
  }
}

function DayDivider({ date }: { date: Date }): VNode {
  const midnight = useSelector(() => new Date().setHours(0, 0, 0, 0));
  const relative = isSameDay(date, new Date(midnight)) ? m('today') : isSameDay(date, new Date(midnight - 1)) && m('yesterday');
  return <p class="msg-divider">{relative || date.toLocaleDateString(language(), { dateStyle: 'full' })}</p>;
}

function MembershipNotice({ message: { sequence, kind, sender, accounts, changedBy, omitted = 0 } }: { message: Message }): VNode {
  const named = accounts.slice(0, maxNamedAccounts);
  const count = omitted + accounts.length - named.length;
  // Empty if the account has joined or left by itself, or through its group.
  const findActor = (account: string): string => {
    const actor = changedBy?.get(account) ?? sender;
    return actor === account ? '' : actor;
  };
  const changes = useSelector((client) => [...new Set(named.map(findActor))].map((actor) => (
    { actor: actor && nameOf(client, actor), names: listNames(client, named.filter((account) => findActor(account) === actor)) }
  )));
  const [ownKey, otherKey] = kind === 'joined' ? ['rejoined', 'joined'] as const : ['left', 'removed'] as const;
  const sentences = changes.map(({ actor, names }) => m(actor ? otherKey : ownKey, { sender: actor, names: joinNames(names) }));
  if (count > 0) sentences.push(memberText(kind === 'joined' ? 'moreJoined' : 'moreLeft', { count }));
  return <p class="msg-notice" data-sequence={sequence}>{sentences.join(' · ')}</p>;
}
