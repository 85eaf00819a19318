import { afterEach, expect, test, vi } from 'vitest';
import { LiveStream } from './livestream';
import type { StreamHooks, StreamStatus } from './livestream';
import { Failure } from '../../../lib/api';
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

const site = { name: 'Video site', label: 'Video site (example.org)', needsKey: true, certified: true };
const choice = { destination: site, key: 'k', layout: 'grid', encrypted: true } as const;

/** A host's tab, and a server whose status the test sets. */
function createTab() {
  vi.useFakeTimers();
  const storage = new Map<string, string>();
  vi.stubGlobal('sessionStorage', { getItem: (key: string) => storage.get(key) ?? null, setItem: storage.set.bind(storage), removeItem: storage.delete.bind(storage) });
  vi.stubGlobal('localStorage', { getItem: () => null });
  const server = { id: '', status: {} as Partial<StreamStatus>, calls: [] as string[] };
  vi.stubGlobal('fetch', async (url: string, { body }: { body: string }) => {
    server.calls.push(url.split('/').at(-1) ?? '');
    server.id = (JSON.parse(body) as { stream?: string }).stream ?? server.id;
    return Response.json({ destinations: [site], ...server.status });
  });
  const state = { room: 'r', me: 'ann', screen: 'meeting', link: 'open', role: 'host', breakout: '', people: [] as object[], encryption: { members: [] as object[] } };
  const hooks = {
    state: () => state as unknown as State, sendAsHost: (send) => send('t'), consent() {}, changed() {}, ended() {}, failed: vi.fn(), seal: vi.fn<StreamHooks['seal']>(),
  } satisfies StreamHooks;
  const showStream = (id: string | null): void => {
    server.status = id ? { stream: { id, destination: site.name, state: 'live' } } : {};
    state.people = id ? [{ destination: site.label, connected: true }] : [];
  };
  return { server, state, hooks, showStream, stream: new LiveStream(hooks), count: (call: string) => server.calls.filter((name) => name === call).length };
}

test('every host sees a stream that looks for a connector, until its tab gives up', async () => {
  const { server, hooks, stream } = createTab();
  await stream.start(choice);
  expect(stream.awaited).toBe(site.name);
  server.status = { awaited: site.name };
  const otherHost = new LiveStream(hooks);
  await otherHost.refresh();
  expect(otherHost.awaited).toBe(site.name);
  await vi.advanceTimersByTimeAsync(125_000);
  expect([stream.awaited, hooks.failed.mock.calls]).toEqual(['', [['lost']]]);
});

test('a stream that another has replaced does not return after that one', async () => {
  const { stream, showStream, count } = createTab();
  await stream.start(choice);
  showStream('of another host');
  await vi.advanceTimersByTimeAsync(10_000);
  showStream(null);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(count('start')).toBe(1);
});

test.each([
  { code: 'e2ee_no_key', orders: 1, failures: [] },
  { code: 'connector_uncertified', orders: 0, failures: [['uncertified']] },
])('after $code, the connector gets $orders orders', async ({ code, orders, failures }) => {
  const { state, hooks, stream, count } = createTab();
  hooks.seal.mockRejectedValueOnce(new Failure(code)).mockResolvedValue(new Uint8Array(1));
  await stream.start(choice);
  state.encryption.members = [{ participant: 'c', connector: { kind: 'streaming', admittedBy: 'ann', destination: site.label } }];
  await vi.advanceTimersByTimeAsync(3000);
  expect([count('order'), hooks.failed.mock.calls]).toEqual([orders, failures]);
});

test.each([true, false])('after a long reload, a tab continues its stream only if that still ran: %s', async (stillRuns) => {
  const { server, hooks, stream, showStream, count } = createTab();
  await stream.start(choice);
  vi.clearAllTimers();
  await vi.advanceTimersByTimeAsync(180_000);
  showStream(stillRuns ? server.id : null);
  await new LiveStream(hooks).restore();
  await vi.advanceTimersByTimeAsync(2000);
  showStream(null);
  await vi.advanceTimersByTimeAsync(10_000);
  expect([count('start'), hooks.failed.mock.calls]).toEqual([stillRuns ? 2 : 1, []]);
});
