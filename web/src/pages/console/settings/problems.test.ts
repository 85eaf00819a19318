import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { setLanguage } from '../../../ui/language';
import { consoleText } from '../../../ui/text/console';
import { describeProblem } from './problems';

test('refusals become instructions, and unknown ones are kept', () => {
  const messages = ['-1: want 0 to 3650', 'entry 2: want 16 characters or more (on node n2)', '"a\\": b": want an IP address', '"x": want a new thing'];
  setLanguage('ja');
  expect(describeProblem(messages[1]!)).toBe('ノード n2：2 件目：16 文字以上で入力してください。');
  setLanguage('en');
  expect(messages.map(describeProblem)).toEqual([
    'Enter a number from 0 to 3650.', 'On node n2: Entry 2: Enter at least 16 characters.', 'Enter an IP address, such as 203.0.113.10.', messages[3],
  ]);
});

test('the patterns have the server’s wording', () => {
  const source = ['control/config', 'feature/operations', 'feature/operations/preflight', 'feature/operations/reconfigure', 'internal/format/maintenance']
    .map((name) => new URL(`../../../../../${name}/`, import.meta.url))
    .flatMap((root) => readdirSync(root).filter((file) => /(?<!_test)\.go$/.test(file)).map((file) => readFileSync(new URL(file, root), 'utf8'))).join();
  const systemError = /bind:|no such file/;
  const phrases = consoleText('settings/problems').keys.filter((key) => !systemError.test(key)).flatMap((key) => key.split(/\{\w+\}/));
  expect(phrases.filter((phrase) => !source.includes(phrase))).toEqual([]);
});
