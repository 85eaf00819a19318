import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { WorkerEvent } from './sframe/messages';
import { MAX_SILENT_SECONDS, createFrameCrypto, frameCryptoWorks } from './transform';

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
  answer.mockReset();
  vi.unstubAllEnvs();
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

it.each([['page', 'dies', true], ['page', 'does not load', true], ['SDK', 'dies', true], ['SDK', 'does not load', false]])(
  'the %s whose worker %s can encrypt: %s', async (client, fault, works) => {
    vi.stubGlobal('ErrorEvent', class extends Event {});
    vi.stubEnv('SDK', client === 'SDK' ? 'true' : '');
    answer.mockImplementationOnce((worker) => void worker.onerror?.(new (fault === 'dies' ? ErrorEvent : Event)('error') as ErrorEvent));
    expect(await frameCryptoWorks()).toBe(works);
  });

/** A frame worker that says only what the test tells it to. It has one receiver, with the mid 1. */
function startWorker() {
  const failed = vi.fn();
  const frames = createFrameCrypto({ report: vi.fn(), failed });
  const played = { rtpTimestamp: 0 };
  frames.attachReceiver({ getSynchronizationSources: () => [played] } as unknown as RTCRtpReceiver, '1');
  void frames.setSendMode('nothing');
  const worker = answer.mock.calls[0]![0];
  const say = async (...events: WorkerEvent[]) => {
    for (const data of events) {
      worker.onmessage?.(new MessageEvent('message', { data }));
      await vi.advanceTimersByTimeAsync(0);
    }
  };
  void say({ type: 'done' });
  return { frames, failed, played, say };
}

it('confirms a transform only two round trips after its event', async () => {
  const { frames, say } = startWorker();
  const confirmed = vi.fn();
  void frames.confirmTransforms().then(confirmed);
  await say({ type: 'attached' }, { type: 'done' });
  expect(confirmed).not.toHaveBeenCalled();
  await say({ type: 'done' });
  expect(confirmed).toHaveBeenCalled();
});

it.each(['a transform', 'a command'])('fails, and confirms nothing, if the worker never answers %s', async (owed) => {
  const { frames, failed, say } = startWorker();
  if (owed === 'a command') await say({ type: 'attached' });
  else answer.mockImplementation(() => queueMicrotask(() => void say({ type: 'done' })));
  const confirmed = frames.confirmTransforms().then(() => true, () => false);
  await vi.advanceTimersByTimeAsync(MAX_SILENT_SECONDS * 1000);
  expect(failed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1000);
  expect([failed.mock.calls.length, await confirmed]).toEqual([1, false]);
});

it('shows a rebound slot only when its jitter buffer holds nothing of the previous owner', async () => {
  const { frames, played, say } = startWorker();
  const [ann, ben] = [{ participant: 'ann', source: 'camera' }, { participant: 'ben', source: 'camera' }] as const;
  for (const owner of [ann, ben]) frames.setVideoOwners(new Map([['1', owner]]));
  await say({ type: 'videoStarted', mid: '1', binding: 1, origin: ann, staleTimestamp: undefined });
  played.rtpTimestamp = 2 ** 32 - 1;
  await say({ type: 'videoStarted', mid: '1', binding: 2, origin: ben, staleTimestamp: played.rtpTimestamp });
  await vi.advanceTimersByTimeAsync(3000);
  expect(frames.findVideoOrigin('1')).toBeNull();
  played.rtpTimestamp = 3000;
  await vi.advanceTimersByTimeAsync(100);
  expect(frames.findVideoOrigin('1')).toEqual(ben);
});

it('ends plaintext by hiding the video, and when the buffered audio has been played', async () => {
  const { frames, played, say } = startWorker();
  const [origin, ended] = [{ participant: 'ann', source: 'camera' } as const, vi.fn()];
  void frames.acceptPlaintext(true);
  frames.setVideoOwners(new Map([['2', origin]]));
  await say({ type: 'done' }, { type: 'videoStarted', mid: '2', binding: 1, origin, staleTimestamp: undefined }, { type: 'done' });
  expect(frames.findVideoOrigin('2')).toEqual(origin);
  void frames.acceptPlaintext(false).then(ended);
  await say({ type: 'plaintextEnded', mid: '1', rtpTimestamp: 960 }, { type: 'done' });
  await vi.advanceTimersByTimeAsync(3000);
  expect([frames.findVideoOrigin('2'), ended.mock.calls.length]).toEqual([null, 0]);
  played.rtpTimestamp = 960;
  await vi.advanceTimersByTimeAsync(100);
  expect(ended).toHaveBeenCalled();
});
