import { afterEach, expect, test, vi } from 'vitest';
import { createMinimumDisplay } from './minimumdisplay';

afterEach(() => void vi.useRealTimers());

test('a brief warning stays for the minimum, and a long one ends with its cause', () => {
  vi.useFakeTimers();
  const refresh = vi.fn();
  const isShown = createMinimumDisplay(4000, refresh);
  expect([isShown(false), isShown(true)]).toEqual([false, true]);
  vi.advanceTimersByTime(3999);
  expect(isShown(false)).toBe(true);
  vi.advanceTimersByTime(1);
  expect(refresh).toHaveBeenCalledOnce();
  expect([isShown(false), isShown(true)]).toEqual([false, true]);
  vi.advanceTimersByTime(4000);
  expect([isShown(true), isShown(false)]).toEqual([true, false]);
});
