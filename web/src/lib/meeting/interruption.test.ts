import { afterEach, expect, test, vi } from 'vitest';
import { watchInterruptions } from './interruption';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test.each([
  { steps: 'hide mute wait show', touch: true, reopens: true },
  { steps: 'mute hide wait show', touch: true, reopens: true },
  { steps: 'hide mute wait show unmute', touch: true, reopens: false },
  { steps: 'hide mute wait show close', touch: true, reopens: false },
  { steps: 'mute wait hide show', touch: true, reopens: false },
  { steps: 'hide mute wait show', touch: false, reopens: false },
])('after $steps (touch: $touch), the device reopens: $reopens', ({ steps, touch, reopens }) => {
  vi.useFakeTimers();
  vi.stubGlobal('document', new EventTarget());
  vi.stubGlobal('matchMedia', () => ({ matches: touch }));
  const [track, stalled] = [{} as MediaStreamTrack, vi.fn()];
  const close = watchInterruptions(track, vi.fn(), stalled);
  for (const step of [...steps.split(' '), 'wait']) {
    if (step === 'wait') vi.advanceTimersByTime(60_000);
    else if (step === 'close') close();
    else if (step === 'mute' || step === 'unmute') Object.assign(track, { muted: step === 'mute' })[`on${step}`]?.(new Event(step));
    else Object.assign(document, { hidden: step === 'hide' }).dispatchEvent(new Event('visibilitychange'));
  }
  expect(stalled).toHaveBeenCalledTimes(reopens ? 1 : 0);
});
