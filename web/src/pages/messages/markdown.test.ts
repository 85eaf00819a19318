import { expect, test } from 'vitest';
import { flattenNodes } from './format/nodes';
import { parseMarkdown } from './markdown';
import type { MarkdownNode } from './markdown';
import { Mentions, findMentionQuery } from './mentions';

function outline(node: MarkdownNode): string {
  if (typeof node === 'string') return node;
  return 'mention' in node ? `@{${node.mention}}` : `${node.tag}${node.href ? `=${node.href}` : ''}{${node.children.map(outline).join('')}}`;
}

test.each([
  ['**a** _b_ ~~c~~ `<d> &amp;`', 'p{strong{a} em{b} del{c} code{<d> &amp;}}'],
  ['_very important_ _Salt and Pepper_ _world class_ *id and type*', 'p{em{very important} em{Salt and Pepper} em{world class} em{id and type}}'],
  ['a\nb', 'p{abr{}b}'],
  ['> a\n\n- b\n- c', 'blockquote{p{a}}p{- bbr{}- c}'],
  ['```js\n<@u_1@x.org> *a*\n```', 'pre{<@u_1@x.org> *a*}'],
  ['**会議**は<@u_1@x.org>と', 'p{strong{会議}は@{u_1@x.org}と}'],
  ['<script>alert(1)</script> &lt; &#65; <!-- a -->', 'p{<script>alert(1)</script> &lt; &#65; <!-- a -->}'],
  ['[a]: https://x.org', 'p{[a]: a=https://x.org{https://x.org}}'],
  ['https://x.org/a_b_c*d*を見て', 'p{a=https://x.org/a_b_c*d*{https://x.org/a_b_c*d*}を見て}'],
  ['[a](javascript:alert(1)) [b](data:text/html,x) [c](/account)', 'p{[a](javascript:alert(1)) [b](data:text/html,x) [c](/account)}'],
  ['![a](https://x.org/a.png)', 'p{a=https://x.org/a.png{a}}'],
  ['[[FIRING:1] Disk](https://x.org)', 'p{a=https://x.org/{[FIRING:1] Disk}}'],
  ['[a] [b [c](https://x.org)]', 'p{[a] [b a=https://x.org/{c}]}'],
  ['[bank.example](https://x.org)', 'p{a=https://x.org/{bank.example} (x.org)}'],
  ['**重要：**明日、**「A」**を、API**必須**です', 'p{strong{重要：}明日、strong{「A」}を、APIstrong{必須}です}'],
  ['これは*重要*です。~~中止~~になり`a`を', 'p{これはem{重要}です。del{中止}になりcode{a}を}'],
  ['***a*** **b *c*** _**d**_ __e f__', 'p{em{strong{a}} strong{b em{c}} em{strong{d}} strong{e f}}'],
  ['**https://x.org/** _https://x.org/a_', 'p{strong{a=https://x.org/{https://x.org/}} em{a=https://x.org/a{https://x.org/a}}}'],
  ['<https://x.org/aとは>', 'p{a=https://x.org/a%E3%81%A8%E3%81%AF{https://x.org/aとは}}'],
  ['<https://аpple.example>', 'p{a=https://xn--pple-43d.example/{https://аpple.example} (xn--pple-43d.example)}'],
  ['## Build\n| a | b |\n|---|--:|\n| **c** | d | e |', 'h4{Build}table{tr{th{a}th{b}}tr{td{strong{c}}td{d}td{e}}}'],
  ['```SELECT *\nFROM t```\nz', 'pre{SELECT *\nFROM t}p{z}'],
  ['> a\nb', 'blockquote{p{a}}p{b}'],
])('Markdown: %j', (text, expected) => {
  expect(parseMarkdown(text).map(outline).join('')).toBe(expected);
});

test.each([
  '\\\\files01\\projects\\_drafts\\plan_\\*.xlsx', '12*4*365', '2 * 3 * 4', '2**3**4', '(a+b)*c*(d+e)', '単価*数量*日数', '議事録_最終_版.docx', 'snake_case_name',
  '__init__.py and __name__', '_a_b_', 'the fields _id, _rev and type_', '_id and type_', '_cache, size or from_', '_idとtype_', '_id is set before next_', '_cache has no type_',
  '_userId and createdAt_', '_widget or class_', '_foo, baz and bar_',
  'rm *.js *.css', 'ls *a*.txt', '**/node_modules/**', 'src/**/a/**/*.ts', 'f(*args, **kwargs)', 'int *a, *b', '*/5 * * * *',
  '/* a */', '/** a **/', 'count(*), sum(*)', '~/a ~/b 1~2~3', '(^_^) (^_^)', 'm(_ _)m', '(*^_^*)', '¯\\_(ツ)_/¯', '(´・ω・`) (´・ω・`)', 'don`t and won`t', '>_<', '> 5 items',
  '>>> x', '- 5 degrees', '+ a\n- b\n* c', '1. a\n3. b', '# comment\n  a:\n\n\n\tb', '---', '****', 'a\n===', '~~~~~~\na', 'a | b', 'a[0](b)', ':tada:',
])('%j arrives as typed', (text) => {
  expect(parseMarkdown(text).map(outline).join('')).toBe(`p{${text.replaceAll('\n', 'br{}')}}`);
});

test('an excerpt keeps sums, and marks struck text', () => {
  expect(flattenNodes(parseMarkdown('**a**\n~~40~~ 2*3*4'), String)).toBe('a ~~40~~ 2*3*4');
});

const fragments = [
  '>', '> ', ' ', '\n', '*', '**', ' *Q', '_', ' _Q', '~~', '~~~q\n', '`', ' ``', '```', '[', '](', '[Q](http://', '(', ')', '<@', '<http://', '|', '|-', '\\', '# ', '.', 'Q', 'を', 'http://', 'http://x.y/',
];

// At eight times the largest message, quadratic time would exceed the test's timeout.
test.each(['', 'http://', 'http://x.y/'])('hostile input after %j takes linear time and gives a bounded tree', (prefix) => {
  for (const unit of prefix ? ['a', 'a.', '.', '(', 'を', 'aを/', '日.'] : fragments) {
    const drawn = parseMarkdown(`${prefix}${unit.repeat(2 ** 19 / unit.length)}Z`).map(outline).join('');
    expect(drawn.includes('Z') && drawn.split('{').length < 5002, unit).toBe(true);
  }
});

test('fuzzing: every link is valid, and no letter is lost', () => {
  let seed = 1;
  const pickFragment = (): string => fragments[(seed = seed * 48_271 % 0x7fffffff) % fragments.length]!;
  const readText = (node: MarkdownNode): string => {
    if (typeof node === 'string' || 'mention' in node) return outline(node);
    if (node.href) expect(new URL(node.href).protocol).toBe('http:');
    return node.children.map(readText).join('');
  };
  for (let i = 0; i < 5000; i++) {
    const text = Array.from({ length: 1 + i % 24 }, pickFragment).join('');
    const shown = parseMarkdown(text).map(readText).join('');
    if (!text.includes('](http')) expect(shown.replace(/[^Qを]/g, ''), text).toBe(text.replace(/[^Qを]/g, ''));
  }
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

test('the rows of a table are not padded', () => {
  const table = (columns: number, rows: number, prefix = ''): string => ['a|'.repeat(columns), '-|'.repeat(columns), ...Array<string>(rows).fill('b|')].map((line) => prefix + line).join('\n');
  expect(parseMarkdown(table(10, 200))).toMatchObject([{ tag: 'table' }]);
  for (const text of [table(990, 1990), table(500, 1000, '> '), table(500, 1000).replaceAll('\n', '\r')]) {
    expect(JSON.stringify(parseMarkdown(text)).length).toBeLessThan(30 * text.length);
  }
});

test.each([
  'now and then', 'black or white', 'yes, please', 'to and from', 'size and shape', 'slow, steady and sure', 'not my type', 'in a different class', 'iPhone or iPad', 'next and last',
])('_%s_ is in italics', (text) => {
  expect(parseMarkdown(`_${text}_`).map(outline).join('')).toBe(`p{em{${text}}}`);
});
