// The unread mentions and threads of all spaces.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { Button, IconButton } from '../../../ui/components/button';
import { language } from '../../../ui/i18n';
import { activityText } from '../../../ui/text/activity';
import { m } from '../../../ui/text/messaging';
import { Link } from '../../account/link';
import { useMessaging, useSelector } from '../context';
import { formatUnread } from '../conversation/unread';
import { toPlainText } from '../history/body';
import { BotTag, ExternalTag } from '../people/labels';
import { isExternal, nameOf, titleOf } from '../people/names';
import { AccountAvatar } from '../people/photo';
import { pathOfSpace } from '../route';
import { listMentions, listThreads } from './entries';
import type { Entry } from './entries';
import './activity.css';

const pageSize = 20;
const maxExcerptLength = 400;

export function ActivityView(): VNode {
  return (
    <div class="activity">
      <Section name="mentions" empty={activityText('noMentions')} listEntries={listMentions} />
      <Section name="threads" empty={activityText('noThreads')} listEntries={listThreads} />
    </div>
  );
}

function Section({ name, empty, listEntries }: { name: 'mentions' | 'threads'; empty: string; listEntries(spaces: readonly Space[]): Entry[] }): VNode {
  const [limit, setLimit] = useState(pageSize);
  const entries = useSelector((client) => listEntries(client.spaces).slice(0, limit + 1));
  const heading = useRef<HTMLHeadingElement>(null);
  const markRead = ({ space: { reads }, thread, sequence, replies }: Entry): void => {
    if (replies > 0) reads.markRead(thread, sequence);
    else reads.markRead(thread, 0, [sequence]);
    heading.current?.focus({ preventScroll: true }); // the button disappears
  };
  return (
    <section data-section={name}>
      <h2 ref={heading} tabIndex={-1}>{activityText(name)}</h2>
      {entries.length === 0 ? <p class="activity-empty">{empty}</p> : (
        <ul>
          {entries.slice(0, limit).map((entry) => (
            <li key={`${entry.space.id}/${entry.replies ? entry.thread : entry.sequence}`}>
              <EntryLink entry={entry} />
              <IconButton icon="check" label={activityText('markRead')} action="mark-read" onClick={() => markRead(entry)} />
            </li>
          ))}
        </ul>
      )}
      {entries.length > limit && <Button small action="show-more" onClick={() => setLimit(limit + pageSize)}>{activityText('showMore')}</Button>}
    </section>
  );
}

function EntryLink({ entry: { space, thread, sequence, replies } }: { entry: Entry }): VNode {
  const { app, client } = useMessaging();
  const message = useMessage(space, thread, sequence);
  const root = useMessage(space, 0, thread);
  const { name, title, text, topic } = useSelector(() => ({
    name: message ? nameOf(client, message.sender) : '', title: titleOf(client, space),
    text: describeMessage(client, message), topic: root && describeMessage(client, root),
  }));
  return (
    <Link app={app} href={pathOfSpace(space.id, thread, replies ? 0 : sequence)} class="activity-entry">
      <AccountAvatar name={name || title} account={message?.sender ?? ''} />
      <span class="activity-place"><bdi>{title}</bdi>{topic && <> › <bdi>{topic}</bdi></>}</span>
      <span class="activity-sender">
        <strong>{name}</strong>
        {message && <BotTag account={message.sender} />}
        {message && isExternal(client, message.sender) && <ExternalTag account={message.sender} />}
        <time>{message?.created.toLocaleString(language(), { month: 'short', day: 'numeric', hour: 'numeric', minute: '2-digit' })}</time>
        {replies > 0 && <span class="msg-badge">{activityText('newReplies', { count: formatUnread(replies) })}</span>}
      </span>
      <span class="activity-text" dir="auto">{text}</span>
    </Link>
  );
}

function describeMessage(client: MessagingClient, message: Message | null | undefined): string {
  if (!message) return message === null ? activityText('notLoaded') : m('loading');
  if (!message.content) return m(message.deleted ? 'deleted' : 'unreadable');
  return toPlainText(client, message.content).slice(0, maxExcerptLength) || m('meetingStarted');
}

/** Returns undefined while the message loads and for the sequence number 0, and null after a failure. */
function useMessage(space: Space, thread: number, sequence: number): Message | null | undefined {
  const message = useSelector(() => space.timeline(thread).find(sequence));
  const connected = useSelector((client) => client.connected);
  const [failed, setFailed] = useState(0);
  useLayoutEffect(() => {
    if (sequence > 0 && !message) space.fetchMessage(sequence).catch(() => setFailed(sequence));
  }, [space, sequence, connected]);
  return message ?? (sequence > 0 && failed === sequence ? null : undefined);
}
