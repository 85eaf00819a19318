import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Room } from '../../src/lib/meeting/room';
import type { Action, State } from '../../src/lib/meeting/state';
import type { Store } from '../../src/lib/store';
import { DataChannels } from './datachannels';

vi.mock('./datacipher', () => ({
  dataLabel: '',
  routedInfix: '',
  DataCipher: class {
    listMembers = () => new Set();
    seal = async () => new Uint8Array(1);
  },
}));
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Like older Firefox, it is closed as soon as the page closes it. */
class FakeChannel {
  readyState = 'open';
  bufferedAmount = 0;
  onmessage = (_: { data: string }) => {};
  send = vi.fn<(data: unknown) => void>();
  close() { this.readyState = 'closed'; }
}

/** Sends a message, and starts a flush whose outcome is then in `result.outcome`. */
async function startFlush({ isReady = true } = {}) {
  const channel = new FakeChannel();
  const pc = { connectionState: 'connected', sctp: { state: 'connected' }, addEventListener() {}, createDataChannel: () => channel };
  const state = { screen: 'meeting', people: [], encryption: { keyHolders: [] }, consent: { pending: [] } };
  const room = { peer: { pc }, rejoin: vi.fn<(waitMs: number) => void>(), exportKey: async () => ({ epoch: 1, key: new Uint8Array() }) };
  const channels = new DataChannels({ get: () => state } as unknown as Store<State, Action>, room as unknown as Room, true);
  channels.startSession();
  channels.handleAction({ type: 'joined', reply: { limits: { dataBytes: 1 } } } as Action);
  await channels.send({ topic: 'note', to: '', payload: new Uint8Array() });
  if (isReady) channel.onmessage({ data: 'ready' });
  const result = { outcome: 'pending' };
  void channels.flush().then(() => 'confirmed', ({ code }: { code: string }) => code).then((outcome) => { result.outcome = outcome; });
  await vi.advanceTimersByTimeAsync(5000);
  expect(result.outcome).toBe('pending');
  return { channels, channel, pc, room, result };
}

test.each([['flushed', 'confirmed', 'open'], ['lost', 'interrupted', 'closed']])('a flush waits for the reply %s', async (data, outcome, readyState) => {
  const { channel, result } = await startFlush();
  expect(channel.send).toHaveBeenLastCalledWith('flush');
  channel.onmessage({ data });
  await vi.advanceTimersByTimeAsync(100);
  expect([result.outcome, channel.readyState]).toEqual([outcome, readyState]);
});

test.each([true, false])('the end of the association confirms nothing (ready: %s)', async (isReady) => {
  const { channel, pc, result } = await startFlush({ isReady });
  pc.sctp.state = channel.readyState = 'closed';
  await vi.advanceTimersByTimeAsync(100);
  expect(result.outcome).toBe('interrupted');
});

test('an eviction fails the flush and rejoins for new channels', async () => {
  const { channels, room, result } = await startFlush();
  channels.handleAction({ type: 'event', event: { type: 'dataClosed', reason: 'evicted', label: '' } } as Action);
  await vi.advanceTimersByTimeAsync(100);
  expect(result.outcome).toBe('interrupted');
  expect(room.rejoin).toHaveBeenCalledOnce();
});

test('a retry does not confirm the messages of a flush that timed out', async () => {
  const { channels, result } = await startFlush();
  await vi.advanceTimersByTimeAsync(15_000);
  expect(result.outcome).toBe('network');
  await expect(channels.flush()).rejects.toMatchObject({ code: 'interrupted' });
});

test('a flush waits until the server is ready', async () => {
  const { channel, result } = await startFlush({ isReady: false });
  await vi.advanceTimersByTimeAsync(5000);
  expect([result.outcome, channel.send.mock.calls.length]).toEqual(['pending', 1]);
  channel.onmessage({ data: 'ready' });
  await vi.advanceTimersByTimeAsync(100);
  channel.onmessage({ data: 'flushed' });
  await vi.advanceTimersByTimeAsync(100);
  expect(result.outcome).toBe('confirmed');
});
