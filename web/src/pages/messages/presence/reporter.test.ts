import { afterEach, expect, test, vi } from 'vitest';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Shell } from '../shell';
import { reportPresence } from './reporter';

afterEach(() => void vi.useRealTimers().unstubAllGlobals());

test.each([
  { hidden: false, minutes: 4, away: false, activity: '' },
  { hidden: false, minutes: 5, away: true, activity: '' },
  { hidden: true, minutes: 0, away: true, activity: 'background' },
  { hidden: true, minutes: 29, away: true, activity: 'background' },
  { hidden: true, minutes: 30, away: true, activity: '' },
])('presence after $minutes minutes without input, hidden: $hidden', ({ hidden, minutes, away, activity }) => {
  vi.useFakeTimers().stubGlobal('addEventListener', vi.fn()).stubGlobal('document', { hidden, hasFocus: () => !hidden, addEventListener: vi.fn() });
  const setPresence = vi.fn();
  const app = { state: {}, store: { subscribe: () => vi.fn() } } as unknown as Shell;
  reportPresence(app, { activity: { setPresence, followDetails: vi.fn() } } as unknown as MessagingClient, new AbortController().signal);
  vi.advanceTimersByTime(minutes * 60_000);
  expect(setPresence).toHaveBeenLastCalledWith(away, activity);
});
