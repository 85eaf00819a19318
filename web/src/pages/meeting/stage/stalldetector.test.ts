import { expect, test, vi } from 'vitest';
import { StallDetector } from './stalldetector';

function createDetector() {
  let pending: VideoFrameRequestCallback | undefined;
  const onChange = vi.fn();
  const detector = new StallDetector({
    requestVideoFrameCallback(callback) {
      pending = callback;
      return 1;
    },
    cancelVideoFrameCallback() { pending = undefined; },
  }, onChange);
  const isStalledAfter = (checks: number): boolean => {
    for (let i = 0; i < checks; i++) detector.check();
    return detector.isStalled;
  };
  return { detector, onChange, isStalledAfter, presentFrame: () => pending?.(0, {} as VideoFrameCallbackMetadata) };
}

test('a video stalls after three intervals without a frame, until the next frame', () => {
  const { detector, onChange, isStalledAfter, presentFrame } = createDetector();
  for (let i = 0; i < 5; i++) {
    expect(isStalledAfter(3)).toBe(false);
    presentFrame();
  }
  expect(isStalledAfter(4)).toBe(true);
  presentFrame();
  expect(detector.isStalled).toBe(false);
  expect(onChange).toHaveBeenCalledTimes(2);
});

test('the first frame may take eight intervals, also after a reset', () => {
  const { detector, isStalledAfter } = createDetector();
  for (let i = 0; i < 2; i++) {
    expect(isStalledAfter(8)).toBe(false);
    expect(isStalledAfter(1)).toBe(true);
    detector.reset();
  }
});
