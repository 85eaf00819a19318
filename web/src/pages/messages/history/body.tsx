// The content of a message. Its text reaches the DOM only as text nodes.

import type { VNode } from 'preact';
import { localizeLink } from '../../../lib/appliance';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Content } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { shareOrigin } from '../../../lib/sharing';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { SummaryCard, parseSummary } from '../assistant/summarycard';
import { FileCard } from '../files/cards';
import { flattenNodes } from '../format/nodes';
import { FormattedText } from '../format/text';
import { translateNotice } from '../incoming/notices';
import { mentionSyntax, parseMarkdown } from '../markdown';
import type { MarkdownNode } from '../markdown';
import { memoByContent } from '../memo';
import { nameOf } from '../people/names';

const parsed = new WeakMap<Content, { text: string; nodes: MarkdownNode[] }>();

const joinFileNames = ({ files = [] }: Content): string => files.map(({ name }) => name).join(', ');

/** The text on one line and without markup, or else the names of the files. It parses once, so a selector may call it. */
export function toPlainText(client: MessagingClient, content: Content): string {
  const text = translateNotice(content.text);
  const known = parsed.get(content);
  const nodes = known?.text === text ? known.nodes : parseMarkdown(text);
  parsed.set(content, { text, nodes });
  return flattenNodes(nodes, (account) => nameOf(client, account)) || joinFileNames(content);
}

/** The text as its sender typed it, or else the names of the files. */
export function toTypedText(client: MessagingClient, content: Content): string {
  return content.text.replace(mentionSyntax, (_, account: string) => `@${nameOf(client, account)}`) || joinFileNames(content);
}

export const MessageBody = memoByContent(({ space, content: { text, meeting, files = [] }, edited, stored }: { space: Space | null; content: Content; edited: boolean; stored: boolean }) => (
  <div class="msg-body">
    {text !== '' && <MessageText text={text} />}
    {meeting && <MeetingCard link={meeting} />}
    {edited && <span class="msg-edited">{m('edited')}</span>}
    {files.length > 0 && <div class="msg-files">{files.map((file, i) => <FileCard key={`${i} ${file.id}`} space={space} file={file} files={files} stored={stored} />)}</div>}
  </div>
));

function MessageText({ text }: { text: string }): VNode {
  const summary = parseSummary(text);
  return summary ? <SummaryCard text={summary} /> : <FormattedText nodes={parseMarkdown(translateNotice(text))} />;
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
