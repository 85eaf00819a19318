import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Failure } from '../lib/api';
import { errorText, pickLanguage, setLanguage, t, tables } from './i18n';
import type { Key } from './i18n';
import { m as messagingText, messagingTables } from './text/messaging';

const holes = (text: string) => [...text.matchAll(/\{\w+\}/g)].map((m) => m[0]).sort();

test('every language has every text, with the same placeholders', () => {
  const keys = Object.keys(tables.en).sort();
  for (const table of Object.values(tables)) {
    expect(Object.keys(table).sort()).toEqual(keys);
    for (const key of keys as Key[]) {
      expect(table[key].trim(), key).not.toBe('');
      expect(holes(table[key]), key).toEqual(holes(tables.en[key]));
    }
  }
});

test('every error of the protocol has a message and a hint', () => {
  const wire = readFileSync(new URL('../lib/wire.ts', import.meta.url), 'utf8');
  const codes = [.../export type Code =([^;]+);/.exec(wire)![1]!.matchAll(/"(\w+)"/g)].map((m) => m[1]!);
  expect(codes.length).toBeGreaterThan(10);
  for (const code of codes) {
    expect(tables.en, code).toHaveProperty([`error.${code}`]);
    expect(tables.en, code).toHaveProperty([`hint.${code}`]);
  }
  expect(errorText('no_such_code').message).toBe(errorText('internal').message);
});

test('who came to the wrong address reads the right one', () => {
  const refused = new Failure('misdirected', 'accounts count at https://meet.example.org only');
  for (const l of ['en', 'ja'] as const) {
    setLanguage(l);
    expect(errorText(refused.problem).message).toBe(tables[l]['error.misdirected']);
    expect(errorText(refused.problem).hint).toContain('https://meet.example.org');
    expect(errorText(new Failure('misdirected').problem).hint).toBe(tables[l]['hint.misdirected']);
  }
  setLanguage('en');
});

test('a text is filled in', () => {
  setLanguage('en');
  expect(t('notice.joined', { name: 'Aki $& {x}' })).toBe('Aki $& {x} joined');
  setLanguage('ja');
  expect(t('notice.joined', { name: 'Aki' })).toBe('Aki さんが参加しました');
  setLanguage('en');
});

test('the language is the wish, then the browser’s, then English', () => {
  expect(pickLanguage('ja', ['en-US'])).toBe('ja');
  expect(pickLanguage(null, ['fr', 'ja-JP', 'en'])).toBe('ja');
  expect(pickLanguage('xx', ['fr'])).toBe('en');
  expect(pickLanguage('', [])).toBe('en');
});

// What a person reads stands in the table only. Prose betrays itself: two words
// of letters with a space between, or any character outside ASCII.
test('no other module holds text', () => {
  const root = new URL('../', import.meta.url);
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((f) => /\.ts$/.test(f) && !/(\.test|^ui\/i18n|^lib\/wire|^ui\/components\/text|^ui\/text\/\w+|^pages\/console\/.*(text|schema))\.ts$/.test(f));
  expect(files.length).toBeGreaterThan(20);
  const found: string[] = [];
  for (const file of files) {
    const source = readFileSync(new URL(file, root), 'utf8')
      .replace(/\/\*[\s\S]*?\*\//g, '')
      .replace(/(^|\s)\/\/.*$/gm, '')
      .replace(/trace\([^\n]*|new (?:(?:Media)?Failure|Error|Violation)\([^\n]*|SFrame 1\.0 [A-Za-z ]+|return '[a-z ]+';/g, ''); // for the log
    for (const [, , literal = ''] of source.matchAll(/(['"`])((?:\\.|(?!\1)[^\\\n])*)\1/g)) {
      const text = literal.replace(/\$\{[^}]*\}/g, '');
      if (/[A-Z][a-z]+ [a-z]+|[^\x00-\x7f…·×–]/.test(text)) found.push(`${file}: ${literal}`);
    }
  }
  expect(found).toEqual([]);
});

test('an account without a name takes no honorific', () => {
  setLanguage('ja');
  const deleted = messagingText('deletedAccount');
  expect(messagingText('left', { names: deleted })).toBe('削除されたアカウントが退出しました');
  expect(messagingText('joined', { sender: 'Aki', names: deleted })).toBe('Aki さんが 削除されたアカウントを追加しました');
  for (const name of [deleted, messagingText('externalAccount', { domain: 'example.org' })]) {
    for (const key of Object.keys(messagingTables.ja) as (keyof typeof messagingTables.ja)[]) {
      expect(messagingText(key, { name, names: name, sender: name })).not.toContain('さん');
    }
  }
  setLanguage('en');
});
