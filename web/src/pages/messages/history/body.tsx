// The content of a message. Its text reaches the DOM only as text nodes.

import { createElement } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { localizeLink } from '../../../lib/appliance';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Content } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { shareOrigin } from '../../../lib/sharing';
import { joinClasses } from '../../../ui/classes';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import { FileCard } from '../files/cards';
import { mentionSyntax, parseMarkdown } from '../markdown';
import type { MarkdownNode } from '../markdown';
import { memoByContent } from '../memo';
import { nameOf } from '../people/names';

/** The text with names in place of mentions, or else the names of the files. */
export function toPlainText(client: MessagingClient, content: Content): string {
  return content.text.replace(mentionSyntax, (_, account: string) => `@${nameOf(client, account)}`) || (content.files ?? []).map(({ name }) => name).join(', ');
}

export const MessageBody = memoByContent(({ space, content: { text, meeting, files = [] }, edited, stored }: { space: Space | null; content: Content; edited: boolean; stored: boolean }) => (
  <div class="msg-body">
    {text !== '' && <div class="msg-text" dir="auto">{parseMarkdown(text).map(renderNode)}</div>}
    {meeting && <MeetingCard link={meeting} />}
    {edited && <span class="msg-edited">{m('edited')}</span>}
    {files.length > 0 && <div class="msg-files">{files.map((file, i) => <FileCard key={`${i} ${file.id}`} space={space} file={file} stored={stored} />)}</div>}
  </div>
));

function renderNode(node: MarkdownNode): ComponentChildren {
  if (typeof node === 'string') return node;
  if ('mention' in node) return <Mention account={node.mention} />;
  const children = node.children.map(renderNode);
  if (node.href) return <a href={localizeLink(node.href)} title={node.href} target="_blank" rel="noopener noreferrer">{children}</a>;
  return node.tag === 'ol' ? <ol start={node.start}>{children}</ol> : createElement(node.tag, null, children);
}

function Mention({ account }: { account: string }): VNode {
  const { client } = useMessaging();
  const name = useSelector(() => nameOf(client, account));
  return <span class={joinClasses('msg-mention', account === client.account && 'me')}>@{name}</span>;
}

function MeetingCard({ link }: { link: string }): VNode | null {
  if (!link.startsWith('https://') || !URL.canParse(link)) return null;
  const url = new URL(link);
  const isElsewhere = url.origin !== location.origin && url.origin !== shareOrigin(); // any member can write any link
  return (
    <div class="msg-meeting">
      <Icon name="camera" />
      <span><strong>{m('meetingStarted')}</strong>{isElsewhere && <span class="help">{url.host}</span>}</span>
      <a class="button primary small" href={localizeLink(url.href)} target="_blank" rel="noopener noreferrer" data-action="join-meeting">{m('joinMeeting')}</a>
    </div>
  );
}
