import { expect, onTestFinished, test, vi } from 'vitest';
import { combineSignals } from './signals';

test('without AbortSignal.any, the first signal to abort gives its reason', () => {
  vi.stubGlobal('AbortSignal', {});
  onTestFinished(() => void vi.unstubAllGlobals());
  const [first, second] = [new AbortController(), new AbortController()];
  const combined = combineSignals([first.signal, second.signal]);
  expect(combined.aborted).toBe(false);
  second.abort('timeout');
  expect(combined.reason).toBe('timeout');
  expect(combineSignals([first.signal, second.signal]).reason).toBe('timeout');
});
