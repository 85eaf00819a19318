// The part of a message that a search result shows, with its matches marked.

import { raw } from '../../ui/i18n';
import { h } from '../../ui/dom';
import type { MessagingClient } from '../../lib/messaging/client';
import { locateMatches } from '../../lib/messaging/matches';
import { parseMarkdown } from './markdown';
import type { MarkdownNode } from './markdown';
import { nameOf } from './names';

const leadLength = 30;
const snippetLength = 160;
const inlineTags = new Set(['a', 'code', 'del', 'em', 'strong']);

/** The text of Markdown on one line, without its markup. */
export function flattenMarkdown(client: MessagingClient, markdown: string): string {
  const flatten = (node: MarkdownNode): string => {
    if (typeof node === 'string') return node;
    if ('mention' in node) return `@${nameOf(client, node.mention)}`;
    const text = node.children.map(flatten).join('');
    return inlineTags.has(node.tag) ? text : ` ${text} `;
  };
  return parseMarkdown(markdown).map(flatten).join('').replace(/\s+/g, ' ').trim();
}

/** Cuts a long text around its first match. */
export function renderSnippet(text: string, matches: readonly string[]): Node[] {
  const ranges = locateMatches(text, matches);
  const alignToCharacter = (at: number): number => (/[\udc00-\udfff]/.test(text[at] ?? '') ? at - 1 : at);
  const from = alignToCharacter(Math.max(0, Math.min((ranges[0]?.start ?? 0) - leadLength, text.length - snippetLength)));
  const to = alignToCharacter(Math.min(text.length, from + snippetLength));
  const nodes: Node[] = [new Text(from > 0 ? '…' : '')];
  let at = from;
  for (const { start, end } of ranges.filter((range) => range.start < to)) {
    nodes.push(new Text(text.slice(at, start)), h('mark', {}, raw(text.slice(start, Math.min(end, to)))));
    at = end;
  }
  return [...nodes, new Text(text.slice(at, to) + (to < text.length ? '…' : ''))];
}
