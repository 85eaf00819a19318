import { afterEach, expect, test, vi } from 'vitest';
import { LiveStream } from './livestream';
import type { StreamStatus } from './livestream';
import type { State } from '../../../lib/meeting/state';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('a host learns that a stream in the meeting does not reach its destination', async () => {
  vi.useFakeTimers();
  const destination = { name: 'Video site', label: 'Video site (example.org)', needsKey: true, certified: false };
  let reported: Omit<NonNullable<StreamStatus['stream']>, 'id' | 'destination'> | null = { state: 'starting' };
  let id = '';
  vi.stubGlobal('fetch', async (_: string, { body }: { body: string }) => {
    id = (JSON.parse(body) as { stream?: string }).stream ?? id;
    return Response.json({ destinations: [destination], stream: reported ? { id, destination: destination.name, ...reported } : undefined });
  });
  const state = { room: 'r', screen: 'meeting', link: 'open', role: 'host', breakout: '', people: [{ destination: destination.label, connected: true }] } as unknown as State;
  const failed = vi.fn();
  const stream = new LiveStream({ state: () => state, sendAsHost: (send) => send('t'), consent() {}, seal: () => Promise.reject(new Error('unused')), changed() {}, ended() {}, failed });
  const report = async (next: typeof reported) => {
    reported = next;
    await vi.advanceTimersByTimeAsync(12_000);
    return stream.interrupted;
  };

  await stream.start({ destination, key: 'k', layout: 'grid', encrypted: false });
  expect([stream.interrupted, stream.wasLive]).toEqual(['', false]);
  expect(await report({ state: 'live' })).toBe('');
  expect(await report({ state: 'starting' })).toBe('Video site');
  expect(await report({ state: 'live' })).toBe('');
  expect(await report(null)).toBe('Video site'); // its connector is lost
  expect(await report({ state: 'failed', reason: 'destination' })).toBe('');
  expect([failed.mock.calls, stream.wasLive]).toEqual([[['failed']], true]);
});
