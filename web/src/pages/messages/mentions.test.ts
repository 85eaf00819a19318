import { expect, test } from 'vitest';
import { mentionAll, mentionHere } from '../../lib/messaging/wire';
import { Mentions } from './mentions';

const members = Object.entries({ 'b@x': 'Bob', 'i@x': 'Bob Ito', 't@x': '田中 美緒', 'h@x': '林', 'o@x': "O'Neil", 'k1@x': 'Kim', 'k2@x': 'Kim' }).map(([account, name]) => ({ account, name }));
const encode = (text: string) => new Mentions().encode(text, members);

test.each([
  ['@bob ito, @Bob.', '<@i@x>, <@b@x>.', ['i@x', 'b@x']],
  ['_@Bob Ito-san_', '_<@i@x>-san_', ['i@x']],
  ['明日＠田中美緒さんと@田中　美緒', '明日<@t@x>さんと<@t@x>', ['t@x']],
  ['@林様、@林、', '<@h@x>様、<@h@x>、', ['h@x']],
  ['@O’Neil', '<@o@x>', ['o@x']],
  ['@Kim', '@Kim', ['k1@x', 'k2@x']],
  ['＠ｈｅｒｅお願いします', '＠ｈｅｒｅお願いします', [mentionHere]],
  ['@channel!', '@channel!', [mentionAll]],
])('%s is a mention', (typed, text, mentions) => expect(encode(typed)).toEqual({ text, mentions }));

test.each([
  'team@all', 'josé@here', '営業@all.example', 'a_@bob-ito.org', '@Bobby', '@林田', '@allow', '@all-hands', '@here/maps', '@all_users',
  '`@all`', '``a ` @Bob``', '```\n@all\n```', '```\n@all', '~~~\n@here\n~~~', 'https://example.org/@all', '<@all@x>',
])('%s is none', (text) => expect(encode(text)).toEqual({ text, mentions: [] }));

test('random text changes only where it names a member', () => {
  const pieces = ['@', '@', 'Bob', 'Kim', 'all', '林', ' ', '\n', '`', '```', '.', '_', '\\', '$&', '\ud83d', 'https://', '<', '>'];
  let seed = 1;
  const pickPiece = (): string => pieces[(seed = (seed * 48271) % 0x7fffffff) % pieces.length]!;
  for (let i = 0; i < 3000; i++) {
    const typed = Array.from({ length: 16 }, pickPiece).join('');
    expect(encode(typed).text.replaceAll('<@b@x>', '@Bob').replaceAll('<@h@x>', '@林')).toBe(typed);
  }
});
