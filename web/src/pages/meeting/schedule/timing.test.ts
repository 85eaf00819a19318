import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { findLastDay, suggestSeriesEnd, suggestTiming, validateTiming } from './timing';

beforeEach(() => void vi.useFakeTimers({ now: new Date('2030-01-10T12:00') }));
afterEach(() => void vi.useRealTimers());

test.each([
  [{ day: '' }, 'day', 'plan.when.missing'],
  [{ time: '' }, 'time', 'plan.when.missing'],
  [{ time: '11:59' }, 'time', 'plan.when.past'],
  [{ day: '2031-03-01' }, 'day', 'plan.when.far'],
  [{ repeat: 'daily', until: '2030-01-10' }, 'until', 'plan.until.early'],
  [{ repeat: 'daily', until: '2031-03-01' }, 'until', 'plan.when.far'],
] as const)('%j is refused at the field %s', (change, field, message) => {
  expect(validateTiming({ ...suggestTiming(), ...change }, true)).toEqual({ field, message });
});

test('the suggestions are valid, also near the last day', () => {
  expect(validateTiming(suggestTiming(), true)).toBeNull();
  expect(suggestSeriesEnd('2030-01-10')).toBe('2030-04-11');
  expect(suggestSeriesEnd('2031-02-01')).toBe(findLastDay());
});

test('a meeting that only the browser stores has no last day', () => {
  expect(validateTiming({ ...suggestTiming(), day: '2036-03-20' }, false)).toBeNull();
});
