import { expect, test } from 'vitest';
import { maxMarkdownLength, parseMarkdown } from './markdown';
import type { MarkdownNode } from './markdown';
import { Mentions, findMentionQuery } from './mentions';

function outline(node: MarkdownNode): string {
  if (typeof node === 'string') return node;
  return 'mention' in node ? `@{${node.mention}}` : `${node.tag}${node.href ? `=${node.href}` : ''}{${node.children.map(outline).join('')}}`;
}

test.each([
  ['**a** _b_ ~~c~~ `<d> &amp;`', 'p{strong{a} em{b} del{c} code{<d> &amp;}}'],
  ['a\nb', 'p{abr{}b}'],
  ['> a\n\n- b\n- c', 'blockquote{p{a}}ul{li{b}li{c}}'],
  ['```js\n<@u_1@x.org> *a*\n```', 'pre{<@u_1@x.org> *a*}'],
  ['**会議**は<@u_1@x.org>と', 'p{strong{会議}は@{u_1@x.org}と}'],
  ['<script>alert(1)</script> &lt; &#65; <!-- a -->', 'p{<script>alert(1)</script> &lt; &#65; <!-- a -->}'],
  ['[a]: https://x.org', 'p{[a]: a=https://x.org{https://x.org}}'],
  ['https://x.org/a_b_c*d*を見て', 'p{a=https://x.org/a_b_c*d*{https://x.org/a_b_c*d*}を見て}'],
  ['[a](javascript:alert(1)) [b](data:text/html,x) [c](/account)', 'p{[a](javascript:alert(1)) [b](data:text/html,x) [c](/account)}'],
  ['![a](https://x.org/a.png)', 'p{a=https://x.org/a.png{a}}'],
  ['[bank.example](https://x.org)', 'p{a=https://x.org/{bank.example} (x.org)}'],
  ['- [x] a', 'ul{li{[x] a}}'],
])('Markdown: %j', (text, expected) => {
  expect(parseMarkdown(text).map(outline).join('')).toBe(expected);
});

test('extreme nesting and length stay text', () => {
  for (const unit of ['>', '- ', '*a ', '[', '**_', '`a``', '<@', '|a', '~~a ', 'http://']) {
    const drawn = parseMarkdown(`${unit.repeat(maxMarkdownLength / unit.length - 1)}z`).map(outline).join('');
    expect(drawn, unit).toContain('z');
    expect(drawn, unit).not.toMatch(/\}{40}/);
  }
  const long = '*a* '.repeat(maxMarkdownLength);
  expect(parseMarkdown(long)).toEqual([{ tag: 'p', children: [long] }]);
});

test('a mention is completed after a space or Japanese text, but not inside an address', () => {
  const find = (text: string) => findMentionQuery(text, text.length);
  expect([find('hi @Bob I'), find('これは＠たな'), find('@')]).toEqual([{ start: 3, query: 'Bob I' }, { start: 3, query: 'たな' }, { start: 0, query: '' }]);
  expect([find('bob@example'), find('@ noon'), find('@a\nb')]).toEqual([null, null, null]);
});

test('mentions survive an edit, also for equal names', () => {
  const mentions = new Mentions();
  const text = '<@u1@x.org>さん, <@u2@x.org>';
  const shown = mentions.decode(text, () => 'A (b)');
  expect(shown).toBe('@A (b)さん, @A (b) (2)');
  expect(mentions.encode(shown)).toEqual({ text, mentions: ['u1@x.org', 'u2@x.org'] });
  expect(mentions.encode('`@A (b)`')).toEqual({ text: '`@A (b)`', mentions: [] });
});

test('a table with too many cells stays text', () => {
  const table = (columns: number, rows: number, prefix = ''): string => ['a|'.repeat(columns), '-|'.repeat(columns), ...Array<string>(rows).fill('b')].map((line) => prefix + line).join('\n');
  expect(parseMarkdown(table(10, 200))).toMatchObject([{ tag: 'table' }]);
  for (const text of [table(990, 1990), table(500, 1000, '>'), table(500, 1000).replaceAll('\n', '\r')]) {
    expect(JSON.stringify(parseMarkdown(text)).length).toBeLessThan(2 * text.length);
  }
});
