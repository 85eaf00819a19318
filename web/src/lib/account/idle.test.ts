import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { watchIdle } from './idle';

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

function watch(isBusy = (): boolean => false): { events: string[]; press(): void; stop(): void } {
  const target = new EventTarget();
  const events: string[] = [];
  const stop = watchIdle({ timeoutSeconds: 300, target, isBusy, onIdle: () => events.push('idle'), onWarning: (shown) => events.push(`warning ${shown}`) });
  return { events, stop, press: () => target.dispatchEvent(new Event('keydown')) };
}

test('input withdraws the warning, and the timeout fires once (row DV3)', () => {
  const { events, press } = watch();
  vi.advanceTimersByTime(250_000);
  press();
  vi.advanceTimersByTime(299_000);
  expect(events).toEqual(['warning true', 'warning false', 'warning true']);
  vi.advanceTimersByTime(900_000);
  press();
  expect(events.slice(3)).toEqual(['idle']);
});

test('a busy page and a stopped watch do not time out', () => {
  const [busy, stopped] = [watch(() => true), watch()];
  stopped.stop();
  vi.advanceTimersByTime(900_000);
  expect([...busy.events, ...stopped.events]).toEqual([]);
});

test('the input that wakes a computer does not count', () => {
  const { events, press } = watch();
  vi.setSystemTime(Date.now() + 900_000);
  press();
  expect(events).toEqual(['idle']);
});
