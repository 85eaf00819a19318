// The formatted text of a message. It reaches the DOM only as text nodes.

import { createElement } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { localizeLink } from '../../../lib/appliance';
import { joinClasses } from '../../../ui/classes';
import { Link } from '../../account/link';
import { useMessaging, useSelector } from '../context';
import { nameOf } from '../people/names';
import type { MarkdownNode } from './nodes';

export function FormattedText({ nodes }: { nodes: readonly MarkdownNode[] }): VNode {
  return <div class="msg-text" dir="auto">{nodes.map(renderNode)}</div>;
}

function renderNode(node: MarkdownNode): ComponentChildren {
  if (typeof node === 'string') return node;
  if ('mention' in node) return <Mention account={node.mention} />;
  const children = node.children.map(renderNode);
  return node.href ? <TextLink href={node.href}>{children}</TextLink> : createElement(node.tag, null, children);
}

/** A link to one of the account's spaces opens in place, also if it was copied at another organization's address. */
function TextLink({ href, children }: { href: string; children: ComponentChildren }): VNode {
  const { app, client } = useMessaging();
  const { pathname, search } = new URL(href);
  const space = /^\/messages\/([\w-]+)$/.exec(pathname)?.[1];
  if (space && client.getSpace(space)) return <Link app={app} href={pathname + search}>{children}</Link>;
  return <a href={localizeLink(href)} title={href} target="_blank" rel="noopener noreferrer">{children}</a>;
}

function Mention({ account }: { account: string }): VNode {
  const { client } = useMessaging();
  const name = useSelector(() => nameOf(client, account));
  return <span class={joinClasses('msg-mention', account === client.account && 'me')}>@{name}</span>;
}
