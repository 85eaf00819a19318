// Renders the content of a message.

import { localizeLink } from '../../lib/appliance';
import { raw } from '../../ui/i18n';
import { shareOrigin } from '../../lib/sharing';
import { m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Content } from '../../lib/messaging/message';
import type { Context } from './context';
import { mentionSyntax, parseMarkdown } from './markdown';
import type { MarkdownNode } from './markdown';
import { nameOf } from './names';

export function renderContent({ client }: Context, content: Content): Node[] {
  const text = h('div', { class: 'msg-text' }, ...parseMarkdown(content.text).map((node) => renderNode(client, node)));
  text.dir = 'auto';
  return [content.text ? text : null, renderMeeting(content.meeting ?? '')].filter((node) => node !== null);
}

/** The text with names in place of mentions, or else the names of the files. */
export function toPlainText(client: MessagingClient, content: Content): string {
  return content.text.replace(mentionSyntax, (_, account: string) => `@${nameOf(client, account)}`) || (content.files ?? []).map(({ name }) => name).join(', ');
}

function renderNode(client: MessagingClient, node: MarkdownNode): Node {
  if (typeof node === 'string') return document.createTextNode(node);
  if ('mention' in node) return h('span', { class: `msg-mention${node.mention === client.account ? ' me' : ''}` }, raw(`@${nameOf(client, node.mention)}`));
  const link = node.href ? { href: localizeLink(node.href), title: raw(node.href), target: '_blank' as const, rel: 'noopener noreferrer' } : {};
  const element = h(node.tag, link, ...node.children.map((child) => renderNode(client, child)));
  if (element instanceof HTMLOListElement) element.start = node.start ?? 1;
  return element;
}

function renderMeeting(link: string): HTMLElement | null {
  if (!link.startsWith('https://') || !URL.canParse(link)) return null;
  const url = new URL(link);
  const isElsewhere = url.origin !== location.origin && url.origin !== shareOrigin(); // any member can write any link
  return h('div', { class: 'msg-meeting' }, icon('camera'),
    h('span', {}, h('strong', {}, m('meetingStarted')), isElsewhere && h('span', { class: 'help' }, raw(url.host))),
    h('a', { class: 'button primary small', href: localizeLink(url.href), target: '_blank', rel: 'noopener noreferrer', data: { action: 'join-meeting' } }, m('joinMeeting')));
}
