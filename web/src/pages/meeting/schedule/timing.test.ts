import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { suggestTiming, validateTiming } from './timing';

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

test('the suggestion is valid, also as a series without an end', () => {
  expect(validateTiming(suggestTiming(), true)).toBeNull();
  expect(validateTiming({ ...suggestTiming(), repeat: 'weekly' }, true)).toBeNull();
});

test('a meeting that only the browser stores has no last day', () => {
  expect(validateTiming({ ...suggestTiming(), day: '2036-03-20' }, false)).toBeNull();
});
