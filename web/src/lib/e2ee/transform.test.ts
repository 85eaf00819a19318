import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { frameCryptoWorks } from './transform';

const answer = vi.hoisted(() => vi.fn<(worker: Worker) => void>());

vi.mock('./sframe/worker?worker', () => ({
  default: class {
    terminate = vi.fn();
    postMessage(this: Worker) {
      answer(this);
    }
  },
}));

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('RTCRtpScriptTransform', vi.fn());
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('does not take a worker that loads slowly for a browser that cannot encrypt', async () => {
  const works = frameCryptoWorks();
  await vi.runAllTimersAsync();
  expect(await works).toBe(true);
});

it.each([true, false])('reports the result %s of the known-answer test', async (passed) => {
  answer.mockImplementationOnce((worker) => void worker.onmessage?.(new MessageEvent('message', { data: { type: 'selfTested', passed } })));
  expect(await frameCryptoWorks()).toBe(passed);
});
