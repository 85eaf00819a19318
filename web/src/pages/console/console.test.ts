import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { buildUrl } from './api/url';
import { localPeriod } from './appliance/period';
import { formatBitrate, formatBytes, formatDateTime, formatDuration, missing } from './format';
import { setLanguage } from '../../ui/language';
import { axisMaximum } from './ui/scale';

test('page IDs are unique', () => {
  const root = new URL('./', import.meta.url);
  const ids = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.page.tsx'))
    .map((file) => /define(?:Feature)?Page\(\{\s*id: '([\w-]+)'/.exec(readFileSync(new URL(file, root), 'utf8'))?.[1]);
  expect(ids).not.toContain(undefined);
  expect(ids).toEqual([...new Set(ids)]);
});

test('a parameter cannot change the path of a request', () => {
  expect(buildUrl('/a/{id}', { path: { id: '../x?y#z' }, query: { q: '+1 &', empty: '', unset: undefined, zero: 0 } })).toBe('/a/..%2Fx%3Fy%23z?q=%2B1+%26&zero=0');
  for (const id of ['', '.', '..']) expect(() => buildUrl('/a/{id}/b', { path: { id } })).toThrow('invalid id');
});

test('numbers and times are formatted', () => {
  setLanguage('en');
  expect([formatBytes(0), formatBytes(1500), formatBitrate(2_540_000)]).toEqual(['0\u00a0B', '1.5\u00a0kB', '2.5\u00a0Mbit/s']);
  expect([formatDuration(59.6), formatDuration(3725)]).toEqual(['1:00', '1:02:05']);
  expect([formatDateTime('0001-01-01T00:00:00Z'), formatDateTime(undefined), formatDateTime(Infinity)]).toEqual([missing, missing, missing]);
  expect([0, 3, 10, 4100, 0.013].map(axisMaximum)).toEqual([2, 4, 10, 6000, 0.02]);
});

test('a period includes its last day', () => {
  expect(localPeriod('2030-01-31', '2030-01-31')).toEqual({ since: new Date(2030, 0, 31).toISOString(), until: new Date(2030, 1, 1).toISOString() });
  expect(localPeriod('', '')).toEqual({ since: undefined, until: undefined });
});
