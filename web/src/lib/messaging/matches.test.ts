import { expect, test } from 'vitest';
import { locateMatches } from './matches';

const marked = (text: string, ...matches: string[]): string[] => locateMatches(text, matches).map(({ start, end }) => text.slice(start, end));

test('matches are located in the original spelling', () => {
  expect(marked('I Sent the present; a sentence.', 'sent')).toEqual(['Sent']);
  expect(marked('㈱のｻｰﾊﾞｰでＡＰＩを送りました', 'サーバー', 'API', '送り')).toEqual(['ｻｰﾊﾞｰ', 'ＡＰＩ', '送り']);
  expect(marked('😀 cafe\u0301 c++ (x)', 'café', 'c++', '(x)')).toEqual(['cafe\u0301', 'c++', '(x)']);
  expect(marked('㍿', '株式', '会社')).toEqual(['㍿']);
  expect(marked('ΟΔΟΣ', 'οδος')).toEqual(['ΟΔΟΣ']);
  expect(marked('το αυτοκίνητο, कल कला निकल', 'το', 'कल')).toEqual(['το', 'कल']);
  expect(marked('text', '')).toEqual([]);
});
