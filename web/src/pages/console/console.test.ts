import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { buildUrl } from './api/url';
import { localPeriod } from './appliance/period';
import { formatBitrate, formatBytes, formatDateTime, formatDuration, missing } from './format';
import { defineText, language } from './i18n';
import type { Translate } from './i18n';
import { axisMaximum } from './ui/scale';

const listPlaceholders = (text: string): string[] => [...new Set(text.match(/\{\w+\}/g))].sort();

test('every text has both languages, with the same placeholders', () => {
  const modules = Object.entries(import.meta.glob<Record<string, Partial<Translate<string>>>>('./**/*text.ts', { eager: true }));
  expect(modules.length).toBeGreaterThan(10);
  for (const [file, exported] of modules) {
    for (const [key, [english, japanese]] of Object.values(exported).flatMap(({ table = {} }) => Object.entries(table))) {
      expect(english && japanese, `${file}: ${key}`).toBeTruthy();
      expect(listPlaceholders(japanese), `${file}: ${key}`).toEqual(listPlaceholders(english));
    }
  }
});

test('page IDs are unique', () => {
  const root = new URL('./', import.meta.url);
  const ids = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.page.tsx'))
    .map((file) => /definePage\(\{\s*id: '([\w-]+)'/.exec(readFileSync(new URL(file, root), 'utf8'))?.[1]);
  expect(ids).not.toContain(undefined);
  expect(ids).toEqual([...new Set(ids)]);
});

test('values are inserted as they are, and unknown server values are kept', () => {
  const t = defineText({ greeting: ['Hello {name}', '{name} さん'], 'state.up': ['Up', '稼働中'] });
  language.set('ja');
  expect([t('greeting', { name: '$& {name}' }), t.value('state', 'up'), t.value('state', 'constructor')]).toEqual(['$& {name} さん', '稼働中', 'constructor']);
  language.set('en');
});

test('a parameter cannot change the path of a request', () => {
  expect(buildUrl('/a/{id}', { path: { id: '../x?y#z' }, query: { q: '+1 &', empty: '', unset: undefined, zero: 0 } })).toBe('/a/..%2Fx%3Fy%23z?q=%2B1+%26&zero=0');
  for (const id of ['', '.', '..']) expect(() => buildUrl('/a/{id}/b', { path: { id } })).toThrow('invalid id');
});

test('numbers and times are formatted', () => {
  language.set('en');
  expect([formatBytes(0), formatBytes(1500), formatBitrate(2_540_000)]).toEqual(['0\u00a0B', '1.5\u00a0kB', '2.5\u00a0Mbit/s']);
  expect([formatDuration(59.6), formatDuration(3725)]).toEqual(['1:00', '1:02:05']);
  expect([formatDateTime('0001-01-01T00:00:00Z'), formatDateTime(undefined), formatDateTime(Infinity)]).toEqual([missing, missing, missing]);
  expect([0, 3, 10, 4100, 0.013].map(axisMaximum)).toEqual([2, 4, 10, 6000, 0.02]);
});

test('a period includes its last day', () => {
  expect(localPeriod('2030-01-31', '2030-01-31')).toEqual({ since: new Date(2030, 0, 31).toISOString(), until: new Date(2030, 1, 1).toISOString() });
  expect(localPeriod('', '')).toEqual({ since: undefined, until: undefined });
});
