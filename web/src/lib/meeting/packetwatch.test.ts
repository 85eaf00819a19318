import { expect, onTestFinished, test, vi } from 'vitest';
import { PacketWatch } from './packetwatch';

// Each character is a poll, and `x` is one with packets.
test.each([
  ['a flow that stops is reported once', 'xxxx........', [6], true],
  ['so is a microphone with DTX', 'x.x.x.x....', [9], true],
  ['a stall of half a second is not', 'xxxx..xxxx', [], false],
  ['nor is the RTCP of a quiet meeting', 'x...x....xx....x......', [], false],
  ['a flow that returns has not stopped', 'xxxx....x', [6], false],
])('%s', (_, polls, reports, hasStopped) => {
  const watch = new PacketWatch();
  expect(polls.split('').flatMap((poll, i) => (watch.update(poll === 'x', 250 * i) ? [i] : []))).toEqual(reports);
  expect(watch.hasStopped).toBe(hasStopped);
});

test('the return of a flow is seen between two polls', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const pair = { type: 'candidate-pair', bytesReceived: 0 };
  const pc = { getReceivers: () => [], getStats: () => Promise.resolve([pair]) } as unknown as RTCPeerConnection;
  const watch = new PacketWatch();
  void watch.watch(pc, () => undefined);
  for (; pair.bytesReceived < 5; pair.bytesReceived++) await vi.advanceTimersByTimeAsync(250);
  await vi.advanceTimersByTimeAsync(2000);
  expect([watch.hasStopped, await watch.hasReturned(pc)]).toEqual([true, false]);
  pair.bytesReceived++;
  expect([watch.hasStopped, await watch.hasReturned(pc)]).toEqual([true, true]);
});
