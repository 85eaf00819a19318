import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { kanjiVariants, typedLetters } from './folding';
import { compileQuery } from './localquery';
import { locateMatches } from './matches';

const readTermsFile = (name: string): string => readFileSync(new URL(`../../../../feature/messaging/terms/${name}`, import.meta.url), 'utf8');
type Pair = [kind: string, query: string, message: string, matches?: boolean];

test('the device agrees with the service, except where that uses a dictionary', () => {
  const pairs = ['search', 'further', 'language', 'operator'].flatMap((name) => (JSON.parse(readTermsFile(`testdata/${name}-pairs.json`)) as { pairs: Pair[] }).pairs);
  const different = pairs.filter(([, query, text, wanted = true]) => (locateMatches(text, compileQuery(query)(text) ?? []).length > 0) !== wanted);
  expect(different.map(([, query]) => query)).toEqual([
    'send invoice', 'policy', '送る', '確認する', '遅れる', '高い', '京都', '高山', '申込む', 'お問い合わせ', 'APIの仕様',
  ]);
  expect(readTermsFile('../../../internal/format/spelling/fold.go')).toContain(`\`${kanjiVariants}\``);
  expect(readTermsFile('../../../internal/format/spelling/marks.go')).toContain(`\`${typedLetters}\``);
});

test('an asterisk or an exclusion needs no word', () => {
  expect(['*', '-memo', '* -draft', '-""'].map((query) => compileQuery(query)('a draft'))).toEqual([[], [], null, null]);
});

test('a match needs every term, and has the spelling of the text', () => {
  expect(compileQuery('cancel　見積')('Cancelled the 見積書')).toEqual(['Cancelled', '見積']);
  expect(compileQuery('"red team" 打合せ')('red: Red Teamの打ち合わせは')).toEqual(['Red Team', '打ち合わせ']);
  expect(compileQuery('"branch main of" example.org')('to [[x] branch main](https://example.org/a_(b)) of Ops')).toEqual(['branch main of', 'example.org']);
  expect(compileQuery('口止め')('口**止め**料')).toEqual(['口止め']);
  for (const query of ['cancel 見積', 'sent', '.*', ' ', 'alice']) expect(compileQuery(query)('Cancelled a present <@u_alice@example.org>')).toBeNull();
});
