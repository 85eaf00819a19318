// Parses a message's Markdown into a tree of a few safe elements. HTML is never interpreted, images
// are never loaded, and links are http, https or mailto.

import { Marked } from 'marked';
import type { MarkedToken, Token, Tokens } from 'marked';
import { pieces } from '../../lib/links';

/** Longer messages are shown as plain text, because some input takes the parser quadratic time. */
export const maxMarkdownLength = 8000;
const maxDepth = 16;
/** The parser pads each row to the width of the header, so a short text can have millions of cells. */
const maxTableCells = 10_000;

type Tag = 'p' | 'h4' | 'strong' | 'em' | 'del' | 'code' | 'pre' | 'blockquote' | 'ul' | 'ol' | 'li' | 'br' | 'hr' | 'table' | 'tr' | 'th' | 'td' | 'a';

export type MarkdownNode =
  | string
  | { readonly mention: string }
  | { readonly tag: Tag; readonly children: readonly MarkdownNode[]; readonly href?: string; readonly start?: number };

type Extension = { type: 'mention'; raw: string; account: string } | { type: 'address'; raw: string };

export const mentionSyntax = /<@([\w.:-]+@[a-z0-9.-]+)>/g;
const leadingMention = new RegExp(`^${mentionSyntax.source}`);
const disabled = (): undefined => undefined;
const findIndex = (pattern: RegExp) => (source: string): number | undefined => pattern.exec(source)?.index;

const parser = new Marked({
  breaks: true,
  // Definitions would hide text. The built-in URL rule would swallow Japanese text after an address.
  tokenizer: { html: disabled, tag: disabled, def: disabled, lheading: disabled, code: disabled, url: disabled },
  extensions: [
    {
      name: 'mention', level: 'inline', start: findIndex(/<@/),
      tokenizer(source) {
        const match = leadingMention.exec(source);
        return match ? { type: 'mention', raw: match[0], account: match[1] } : undefined;
      },
    },
    {
      name: 'address', level: 'inline', start: findIndex(/https?:\/\//i),
      tokenizer(source) {
        const first = /^https?:\/\//i.test(source) ? pieces(/^\S+/.exec(source)?.[0] ?? '')[0] : undefined;
        return first?.href ? { type: 'address', raw: first.href } : undefined;
      },
    },
  ],
});

export function parseMarkdown(text: string): MarkdownNode[] {
  try {
    if (text.length <= maxMarkdownLength && boundTableCells(text) <= maxTableCells) return convertAll(parser.lexer(text), 0);
  } catch {
    // Nesting beyond the stack.
  }
  return [{ tag: 'p', children: [text] }];
}

/** The widest line that can be a table's delimiter row, times the number of lines. */
function boundTableCells(text: string): number {
  const lines = text.split(/[\r\n]/);
  return lines.length * Math.max(...lines.map((line) => line.match(/-[:\s]*\|/g)?.length ?? 0));
}

function convertAll(tokens: readonly Token[], depth: number): MarkdownNode[] {
  return tokens.flatMap((token) => (depth > maxDepth ? token.raw : convert(token as MarkedToken | Extension, depth)));
}

function convert(token: MarkedToken | Extension, depth: number): MarkdownNode | MarkdownNode[] {
  const wrap = (tag: Tag, tokens: readonly Token[]): MarkdownNode => ({ tag, children: convertAll(tokens, depth + 1) });
  switch (token.type) {
    case 'space': return [];
    case 'paragraph': return wrap('p', token.tokens);
    case 'heading': return wrap('h4', token.tokens);
    case 'strong': case 'em': case 'del': case 'blockquote': return wrap(token.type, token.tokens);
    case 'br': case 'hr': return { tag: token.type, children: [] };
    case 'codespan': return { tag: 'code', children: [token.text] };
    case 'code': return { tag: 'pre', children: [token.text] };
    case 'escape': return token.text;
    case 'text': return token.tokens ? convertAll(token.tokens, depth + 1) : token.raw;
    case 'list': return { tag: token.ordered ? 'ol' : 'ul', start: token.start === '' ? 1 : token.start, children: token.items.map((item) => wrap('li', item.tokens)) };
    case 'table': {
      const row = (tag: Tag, cells: Tokens.TableCell[]): MarkdownNode => ({ tag: 'tr', children: cells.map((cell) => wrap(tag, cell.tokens)) });
      return { tag: 'table', children: [row('th', token.header), ...token.rows.map((cells) => row('td', cells))] };
    }
    case 'mention': return { mention: token.account };
    case 'address': return { tag: 'a', href: token.raw, children: [token.raw] };
    case 'link': case 'image': return convertLink(token);
    default: return token.raw;
  }
}

function convertLink({ href, text, raw }: Tokens.Link | Tokens.Image): MarkdownNode | MarkdownNode[] {
  if (!/^(https?:\/\/|mailto:)/i.test(href) || !URL.canParse(href)) return raw;
  const url = new URL(href);
  const link: MarkdownNode = { tag: 'a', href: url.href, children: [text || url.href] };
  // A label that looks like another address is followed by the real host.
  const misleading = url.host !== '' && text !== href && /\w\.\p{L}{2}/u.test(text) && text !== url.host;
  return misleading ? [link, ` (${url.host})`] : link;
}
