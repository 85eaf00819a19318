// The last message of a space and its time, in the list of conversations.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { language } from '../../../ui/i18n';
import { c } from '../../../ui/text/calls';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import { toPlainText } from '../history/body';
import { formatMessageTime } from '../history/time';
import { nameOf } from '../people/names';
import { findLastMessage, loadLastMessage } from './lastmessages';

const maxLength = 200;
const callLabels = { card: 'call', chat: 'chatTitle', transcript: 'transcriptTitle', recording: 'recordingTitle' } as const;

function describeContent(client: MessagingClient, { content, deleted }: Message): string {
  if (!content) return m(deleted ? 'deleted' : 'unreadable');
  if (content.call) return c(callLabels[content.call.kind]);
  return toPlainText(client, content).slice(0, maxLength) || (content.meeting ? m('meetingStarted') : '');
}

/** Loads the message once the row is on the screen. */
export function LastMessage({ space }: { space: Space }): VNode {
  const { client } = useMessaging();
  const element = useRef<HTMLSpanElement>(null);
  const conditions = useSelector(() => [client.connected, space.offline.isRestored, space.offline.generation, space.info.unreachable]);
  useLayoutEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && void loadLastMessage(client, space));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, [space, conditions]);
  const last = useSelector(() => {
    const message = findLastMessage(space);
    if (!message) return null;
    const name = message.sender === client.account ? m('you') : message.sender === space.info.peer ? '' : nameOf(client, message.sender);
    return { name, text: describeContent(client, message) };
  });
  return <span ref={element} class="msg-last">{last?.name && <><bdi>{last.name}</bdi>: </>}<bdi>{last?.text}</bdi></span>;
}

export function LastTime({ space }: { space: Space }): VNode | null {
  const { at, midnight } = useSelector(() => ({ at: findLastMessage(space)?.created.getTime() ?? space.updatedAt, midnight: new Date().setHours(0, 0, 0, 0) }));
  if (!(at > 0)) return null; // another installation has not answered yet
  const time = new Date(at);
  const { short, full } = formatMessageTime(time);
  const year = time.getFullYear() === new Date(midnight).getFullYear() ? undefined : 'numeric';
  return <time dateTime={time.toJSON()} title={full}>{at >= midnight ? short : time.toLocaleDateString(language(), { year, month: 'short', day: 'numeric' })}</time>;
}
