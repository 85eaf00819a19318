import type { VNode } from 'preact';
import type { Message } from '../../../lib/messaging/message';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { language } from '../../../ui/i18n';
import { m } from '../../../ui/text/messaging';
import { useSelector } from '../context';
import { memoByContent } from '../memo';
import { joinNames, listNames, nameOf } from '../people/names';
import { isSameDay } from './items';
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

function MembershipNotice({ message: { sequence, kind, sender, accounts, changedBy } }: { message: Message }): VNode {
  const findActor = (account: string): string => changedBy?.get(account) ?? sender;
  const changes = useSelector((client) => [...new Set(accounts.map(findActor))].map((actor) => {
    const changed = accounts.filter((account) => findActor(account) === actor);
    return { actor: nameOf(client, actor), names: listNames(client, changed), own: changed.every((account) => account === actor) };
  }));
  const [ownKey, otherKey] = kind === 'joined' ? ['rejoined', 'joined'] as const : ['left', 'removed'] as const;
  return <p class="msg-notice" data-sequence={sequence}>{changes.map(({ actor, names, own }) => m(own ? ownKey : otherKey, { sender: actor, names: joinNames(names) })).join(' · ')}</p>;
}
