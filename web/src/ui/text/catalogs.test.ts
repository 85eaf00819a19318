import { expect, test } from 'vitest';
import { languages } from './languages';
import type { Section } from './translate';

const files = import.meta.glob<Section>('./*/**/*.ts', { eager: true, import: 'default' });

/** Returns a language's texts by section and key. */
function listTexts(language: string): [string, string][] {
  const directory = `./${language}/`;
  return Object.entries(files).filter(([path]) => path.startsWith(directory)).flatMap(([path, section]) =>
    Object.entries(section).map(([key, text]): [string, string] => [`${path.slice(directory.length)}: ${key}`, text]));
}

function listPlaceholders(language: string): Record<string, string[]> {
  return Object.fromEntries(listTexts(language).map(([key, text]) => [key, [...text.match(/\{\w+\}/g) ?? []].sort()]));
}

test('every catalog is a listed language', () => {
  expect(new Set(Object.keys(files).map((path) => path.split('/')[1]))).toEqual(new Set(Object.keys(languages)));
});

test.each(Object.keys(languages))('%s has every text, with the same placeholders', (language) => {
  expect(listTexts(language).length).toBeGreaterThan(1000);
  expect(listTexts(language).filter(([, text]) => text.trim() === '')).toEqual([]);
  expect(listPlaceholders(language)).toEqual(listPlaceholders('en'));
});

test.each(Object.keys(languages))('%s keeps the terms of operators in the console', (language) => {
  expect(listTexts(language).filter(([key, text]) => !key.startsWith('console/') && /connector|officer|KMS|key service|鍵(管理)?サービス|コネクタ|オフィサ/i.test(text))).toEqual([]);
});
