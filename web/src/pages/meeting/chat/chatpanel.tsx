// The meeting's chat: messages, with joins and departures between them.

import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { timeline } from '../../../lib/meeting/state';
import type { ChatLine, Passage } from '../../../lib/meeting/state';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/dialogs';
import { isArchived } from '../../../lib/meeting/archive';
import { SidePanel } from '../screen/sidepanel';
import type { ViewProps } from '../../viewprops';
import { Composer } from './composer';
import { ChatMessage } from './message';
import { useQualifiers } from './qualifiers';

/** A sender's consecutive messages within this time share a header. */
const groupWithinMs = 3 * 60_000;
/** The log follows new messages while it is scrolled this close to its end. */
const followWithinPixels = 60;

const isMessage = (entry: ChatLine | Passage | undefined): entry is ChatLine => entry !== undefined && 'text' in entry;

function describePassage({ name, came, moved }: Passage): string {
  if (moved) return t(came ? 'chat.movedHere' : 'chat.movedAway', { name });
  return t(came ? 'notice.joined' : 'notice.left', { name });
}

export function ChatPanel({ app, state }: ViewProps): VNode {
  return (
    <SidePanel app={app} name="chat" label={t('chat.title')}>
      {state.chat.length === 0 && <div class="empty"><Icon name="chat" /><strong>{t('chat.empty.title')}</strong>{!isArchived(state) && <p>{t(state.breakout ? 'chat.empty.breakout' : 'chat.empty.text')}</p>}</div>}
      <ErrorBoundary><ChatLog app={app} state={state} /></ErrorBoundary>
      {isArchived(state) && <p class="help chat-archived">{t('archive.said')}</p>}
      {state.door.history === 'hidden' && <p class="help chat-archived">{t('chat.historyHidden')}</p>}
      <Composer app={app} state={state} />
    </SidePanel>
  );
}

function ChatLog({ app, state }: ViewProps): VNode {
  const { chat, passages, mine, role, encryption: { mode } } = state;
  const [firstUnread] = useState(state.unreadFrom); // as it was when the panel opened
  const findQualifier = useQualifiers(state);
  const list = useMemo(() => {
    const all = timeline(state);
    const entries = chat.length > 0 ? all.slice(all.findIndex(isMessage)) : []; // without the joins before the first message
    const items = entries.map((entry, i) => {
      if (!isMessage(entry)) return <li key={`${entry.id} ${entry.at}`} class="passage">{describePassage(entry)}</li>;
      const previous = entries[i - 1];
      const continuesGroup = isMessage(previous) && previous.from === entry.from && entry.at - previous.at < groupWithinMs;
      return (
        <ChatMessage
          key={entry.id} app={app} message={entry} qualifier={findQualifier(entry)} isOwn={entry.own === true || mine.includes(entry.from)} canModerate={role === 'host'}
          isFirstUnread={entry.id === firstUnread} continuesGroup={continuesGroup} warnsOfPlaintext={mode === 'encrypted' && !entry.sealed}
        />
      );
    });
    return <ol>{items}</ol>;
  }, [app, chat, passages, mine, role, mode, findQualifier]);

  const element = useRef<HTMLDivElement>(null);
  // Measured during the render, before new messages change the height.
  const wasAtEnd = useMemo(() => {
    const log = element.current;
    return !log || log.scrollHeight - log.scrollTop - log.clientHeight < followWithinPixels;
  }, [list]);
  useLayoutEffect(() => {
    if (wasAtEnd) element.current?.scrollTo({ top: element.current.scrollHeight });
  }, [list]);
  useLayoutEffect(() => {
    element.current?.querySelector('.unseen')?.scrollIntoView({ block: 'start' });
  }, []);
  return <div ref={element} class="chat" role="log" aria-live="polite" aria-label={t('chat.title')} tabIndex={0} hidden={chat.length === 0}>{list}</div>;
}
