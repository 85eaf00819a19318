// Parses one line: code, mentions, links and emphasis. A backslash is always text.

import { linkStart, readLink } from '../../../lib/links';
import { canClose, canOpen, emphasisTags, isIdentifier } from './emphasis';
import { mentionSyntax } from './nodes';
import type { MarkdownNode } from './nodes';

const contextLength = 8;

/** A backtick that serves as an apostrophe, or as part of an emoticon, starts no code. */
export const codeSpanSyntax = /(?<![`\\a-zA-Z\d])(?!(?<=\S)`\*?[)\uff09])(?<ticks>`{1,3})(?!`)(?<code>[^\xb4\n]+?)(?<!`)\k<ticks>(?!`)/;

const tokenSyntax = new RegExp([
  codeSpanSyntax,
  mentionSyntax,
  /(?:(?<!\S)!)?\[(?<label>(?:[^[\]]|\[[^[\]]*\](?!\())*)\]\((?<target>(?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)(?: "[^"]{0,200}")?\)/,
  /<(?<enclosed>https?:\/\/[^\s<>]+)>/,
  linkStart,
  /(?<marker>\*+|_+|~+)/,
].map(({ source }) => source).join('|'), 'gi');

interface Opener {
  readonly marker: string;
  /** The index of the marker's node. */
  readonly node: number;
  /** The offset after the marker. */
  readonly end: number;
}

export const parseInline = (line: string): MarkdownNode[] => new InlineParser(line).parse();

class InlineParser {
  private readonly line: string;
  private readonly nodes: MarkdownNode[] = [];
  /** At most one per marker, which bounds the depth of the tree and the time per character. */
  private openers: Opener[] = [];
  private linkEnd = -1;

  constructor(line: string) {
    this.line = line;
  }

  parse(): MarkdownNode[] {
    for (let offset = 0; offset < this.line.length;) {
      tokenSyntax.lastIndex = offset;
      const token = tokenSyntax.exec(this.line);
      this.nodes.push(this.line.slice(offset, token?.index));
      if (!token) break;
      offset = token.index + this.addToken(token);
    }
    return joinText(this.nodes);
  }

  /** Returns the length of the text that it has used. */
  private addToken({ 0: raw, index, groups = {} }: RegExpExecArray): number {
    const { code, label, target, enclosed, marker } = groups;
    const href = target ?? enclosed;
    if (marker) return this.addMarker(marker, index);
    if (code) this.nodes.push({ tag: 'code', children: [code] });
    else if (href) this.nodes.push(...createLink(href, label || href) ?? [raw]);
    else if (raw.startsWith('<@')) this.nodes.push({ mention: raw.slice(2, -1) });
    else return this.addAddress(raw, index);
    return raw.length;
  }

  private addAddress(scheme: string, start: number): number {
    let href = readLink(this.line, start);
    for (const { marker } of this.openers) if (href.endsWith(marker)) href = href.slice(0, -marker.length);
    this.nodes.push(URL.canParse(href) ? { tag: 'a', href, children: [href] } : href || scheme);
    this.linkEnd = start + href.length;
    return (href || scheme).length;
  }

  private addMarker(run: string, start: number): number {
    const innermost = this.openers.at(-1);
    const marker = run === '***' && innermost?.marker.startsWith('*') ? innermost.marker : run; // it may close two
    const end = start + marker.length;
    const followsOpener = innermost?.end === start;
    const before = followsOpener || start === this.linkEnd ? '' : this.line.slice(Math.max(0, start - 2), start);
    const after = this.line.slice(end, end + contextLength);
    const opener = this.openers.find((open) => open.marker === marker);
    if (opener && !followsOpener && canClose(marker, before, after)) {
      this.closeEmphasis(opener, start);
      return marker.length;
    }
    // A second leading underscore suggests a list of names. The first stays the opener, so that `isIdentifier` sees both.
    if (emphasisTags.has(marker) && !(opener && marker.startsWith('_')) && canOpen(marker, before, after)) {
      this.openers = [...this.openers.filter((open) => open !== opener), { marker, end, node: this.nodes.length }];
    }
    this.nodes.push(marker);
    return marker.length;
  }

  private closeEmphasis(opener: Opener, end: number): void {
    const { marker } = opener;
    this.openers.length = this.openers.indexOf(opener);
    if (isIdentifier(marker, this.line.slice(opener.end, end).replace(mentionSyntax, ''))) return void this.nodes.push(marker);
    let children = joinText(this.nodes.splice(opener.node).slice(1));
    for (const tag of emphasisTags.get(marker) ?? []) children = [{ tag, children }];
    this.nodes.push(...children);
  }
}

function joinText(nodes: readonly MarkdownNode[]): MarkdownNode[] {
  const joined: MarkdownNode[] = [];
  for (const node of nodes) {
    const last = joined.at(-1);
    if (typeof node === 'string' && typeof last === 'string') joined[joined.length - 1] = last + node;
    else if (node !== '') joined.push(node);
  }
  return joined;
}

/** A label that looks like another address is followed by the real host. */
function createLink(target: string, label: string): MarkdownNode[] | null {
  if (!URL.canParse(target)) return null;
  const { href, host } = new URL(target);
  const link: MarkdownNode = { tag: 'a', href, children: [label] };
  const namesHost = label === host || (label === target && readLink(label, 0) !== '');
  return host !== '' && !namesHost && /[\p{L}\d]\.\p{L}{2}/u.test(label) ? [link, ` (${host})`] : [link];
}
