// Parses a message into a tree of a few safe elements, in linear time. The syntax is the part of Markdown
// that ordinary text does not contain by accident (docs/use/messaging.md#format-text). HTML is never
// interpreted, images are never loaded, and links are http, https or mailto.

import { parseInline } from './format/inline';
import type { MarkdownNode, Tag } from './format/nodes';

export { mentionSyntax } from './format/nodes';
export type { MarkdownNode } from './format/nodes';

/** A message with more elements is shown as plain text, which bounds the cost of rendering it. */
const maxElements = 5000;
const maxQuoteDepth = 4;

interface Block {
  readonly node: MarkdownNode;
  /** The index of the line after it. */
  readonly end: number;
}

export function parseMarkdown(text: string): MarkdownNode[] {
  const nodes = parseBlocks(text.split(/\r\n?|\n/), 0);
  return countElements(nodes) > maxElements ? [{ tag: 'p', children: [text] }] : nodes;
}

function countElements(nodes: readonly MarkdownNode[]): number {
  return nodes.reduce((sum: number, node) => (typeof node === 'string' ? sum : sum + 1 + ('tag' in node ? countElements(node.children) : 0)), 0);
}

function parseBlocks(lines: readonly string[], depth: number): MarkdownNode[] {
  const nodes: MarkdownNode[] = [];
  let textStart = 0;
  for (let at = 0; at < lines.length;) {
    const block = readCode(lines, at) ?? readQuote(lines, at, depth) ?? readHeading(lines, at) ?? readTable(lines, at);
    if (block) {
      nodes.push(...createParagraph(lines.slice(textStart, at)), block.node);
      at = textStart = block.end;
    } else at++;
  }
  return [...nodes, ...createParagraph(lines.slice(textStart))];
}

const hasText = (line = ''): boolean => /\S/.test(line);

/** Returns the index of the first matching line from `start` on, or the number of lines. */
function findLine(lines: readonly string[], start: number, matches: (line: string) => boolean): number {
  let at = start;
  while (at < lines.length && !matches(lines[at]!)) at++;
  return at;
}

/** Indentation, list markers and the empty lines inside stay as typed. */
function createParagraph(lines: readonly string[]): MarkdownNode[] {
  const kept = lines.slice(lines.findIndex(hasText), lines.findLastIndex(hasText) + 1);
  const children = kept.flatMap((line): MarkdownNode[] => [{ tag: 'br', children: [] }, ...parseInline(line)]).slice(1);
  return children.length > 0 ? [{ tag: 'p', children }] : [];
}

/** Code may share a line with its fences. Backticks that are never closed extend to the end. */
function readCode(lines: readonly string[], start: number): Block | null {
  const [, fence, rest = ''] = /^ *(`{3,}(?=[^`]*$)|~~~(?=[a-z]*$))(.*)/s.exec(lines[start]!) ?? [];
  if (!fence || start === lines.length - 1) return null;
  const isTilde = fence === '~~~';
  const last = findLine(lines, start + 1, (line) => (isTilde ? line.includes(fence) : line.trimEnd().endsWith(fence)));
  if (isTilde && lines[last]?.trim() !== fence) return null;
  const tail = lines[last]?.trimEnd().slice(0, -fence.length) ?? '';
  const code = [...lines.slice(start + 1, last), ...[tail].filter(hasText)];
  const namesLanguage = /^[a-z][a-z\d+#-]{0,15}$/.test(rest.trim()) && code.length > 0 && !hasText(tail);
  if (hasText(rest) && !namesLanguage) code.unshift(rest);
  return { node: { tag: 'pre', children: [code.join('\n')] }, end: last + 1 };
}

/** Before a number, the sign means "greater than". */
function readQuote(lines: readonly string[], start: number, depth: number): Block | null {
  if (depth >= maxQuoteDepth || !/^> +[^\s\d]/.test(lines[start]!)) return null;
  const end = findLine(lines, start, (line) => !/^>( |$)/.test(line));
  return { node: { tag: 'blockquote', children: parseBlocks(lines.slice(start, end).map((line) => line.slice(2)), depth + 1) }, end };
}

/** A single number sign may start a comment or mean "number", so it stays visible. */
function readHeading(lines: readonly string[], start: number): Block | null {
  const line = lines[start]!;
  if (!/^#{1,6} [^\sa-z]/.test(line) || line.endsWith('#') || (line.startsWith('# ') && lines[start + 1] !== '')) return null;
  return { node: { tag: 'h4', children: parseInline(line.replace(/^##+ /, '')) }, end: start + 1 };
}

function splitCells(line: string): string[] {
  return line.trim().replace(/^\||(?<!\\)\|$/g, '').split(/(?<!\\)\|/).map((cell) => cell.trim().replaceAll('\\|', '|'));
}

/** Rows are neither padded nor cut to the width of the header. */
function readTable(lines: readonly string[], start: number): Block | null {
  const [header = '', rule = ''] = lines.slice(start, start + 2);
  if (!header.includes('|') || !rule.includes('|')) return null;
  const columns = splitCells(rule);
  if (!columns.every((cell) => /^:?-+:?$/.test(cell)) || columns.length !== splitCells(header).length) return null;
  const createRow = (tag: Tag, line: string): MarkdownNode => ({ tag: 'tr', children: splitCells(line).map((cell) => ({ tag, children: parseInline(cell) })) });
  const end = findLine(lines, start + 2, (line) => !line.includes('|'));
  return { node: { tag: 'table', children: [createRow('th', header), ...lines.slice(start + 2, end).map((line) => createRow('td', line))] }, end };
}
