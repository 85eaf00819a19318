import { afterEach, expect, test, vi } from 'vitest';
import type { Signaling } from '../meeting/signaling';
import { SignalingCheck, replyTimeoutMs } from './signalingcheck';

afterEach(() => void vi.useRealTimers());

test.each([
  ['answers', () => Promise.resolve({}), 0],
  ['refuses', () => Promise.reject(new Error('rate_limited')), replyTimeoutMs],
  ['ignores', () => new Promise(() => {}), replyTimeoutMs],
])('a check ends if the node %s the ping', async (_, reply, afterMs) => {
  vi.useFakeTimers();
  const request = vi.fn(reply);
  const check = new SignalingCheck(request as Signaling['request'], async () => {});
  check.start();
  check.start();
  if (afterMs > 0) await vi.advanceTimersByTimeAsync(afterMs - 1);
  expect(check.completed).toBe(0);
  await vi.advanceTimersByTimeAsync(1);
  expect([check.completed, check.isRunning, request.mock.calls.length]).toEqual([1, false, 1]);
  expect(check.unanswered).toBe(afterMs > 0 ? 1 : 0);
});
