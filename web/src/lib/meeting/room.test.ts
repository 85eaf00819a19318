// Runs Room with its real session, connection, signaling and lobby. The sockets and the media are simulated.

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { failureOf } from '../api';
import { createStore } from '../store';
import type { AudioSinks } from './audio';
import type { Publishing } from './publishing';
import { reduce } from './reducer';
import { Room } from './room';
import { untold } from './roomhooks';
import type { RoomOptions } from './roomoptions';
import { initialState } from './state';

const peers = vi.hoisted(() => [] as { isClosed: boolean }[]);
vi.mock('../e2ee/support', () => ({ findCapability: () => Promise.resolve(null) }));
vi.mock('./packetwatch', () => ({ PacketWatch: class { watch(): void {} } }));
vi.mock('./peer', () => ({
  Peer: class {
    isClosed = false;
    constructor() { peers.push(this); }
    setTrack(): Promise<void> { return Promise.resolve(); }
    close(): void { this.isClosed = true; }
  },
}));

let sockets: Socket[] = [];

class Socket {
  static readonly OPEN = 1;
  readonly readyState = 1;
  readonly sent: { id: number; type: string }[] = [];
  isClosed = false;
  onopen: (() => void) | null = null;
  onmessage: ((message: { data: string }) => void) | null = null;
  onclose: ((close: { code: number }) => void) | null = null;

  constructor() {
    sockets.push(this);
    queueMicrotask(() => this.onopen?.());
  }

  send(text: string): void {
    this.sent.push(JSON.parse(text));
  }

  close(): void {
    this.isClosed = true;
  }

  async push(frame: object): Promise<void> {
    this.onmessage?.({ data: JSON.stringify(frame) });
    await elapse();
  }

  admit(self: object = {}, reply: object = {}): Promise<void> {
    const roster = [{ id: 'p1', name: 'Ann', role: 'participant', tracks: [], connected: true, ...self }];
    return this.push({
      re: 1, type: 'join.ok', room: 'room', participant: 'p1', role: 'participant', pass: `pass${sockets.length}`, roster, tracks: [],
      recording: { active: false }, encryption: { policy: 'preferred', epoch: 0 }, resumeWindowMs: 30_000, ...reply,
    });
  }

  refuse(code: string, cause?: string): Promise<void> {
    return this.push({ re: 1, type: 'error', error: { code, message: 'reworded', cause } });
  }

  async expire(): Promise<void> {
    this.onclose?.({ code: 1001 });
    await elapse();
  }
}

const elapse = (ms = 0): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('WebSocket', Socket);
  vi.stubGlobal('RTCPeerConnection', class {});
  sockets = [];
  peers.length = 0;
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

async function startJoin(token = () => Promise.resolve('token')) {
  const store = createStore(initialState('Ann', 'en'), reduce);
  store.dispatch({ type: 'preview', room: 'room' });
  const publishing = { applyToken: vi.fn(), set: vi.fn(), publications: () => Promise.resolve([]), trackFor: () => null, attach() {}, detach() {} };
  const options = { socket: 'wss://example.org/ws', client: 'test', asksConsent: false, token, pass: () => '', keep() {} };
  const hooks = { ...untold, back: vi.fn(), accessEnded: vi.fn(), isRevoked: vi.fn(() => false) };
  const room = new Room(store, publishing as unknown as Publishing, { sync() {} } as unknown as AudioSinks, options as unknown as RoomOptions, hooks);
  const result = room.enter().then(() => 'joined', (e: unknown) => failureOf(e).code);
  await elapse();
  return { room, store, publishing, hooks, result };
}

test('a lost session is replaced, with its rejoin token and its raised hand', async () => {
  const { room, hooks, result } = await startJoin();
  await sockets[0]!.admit({ hand: 1 });
  expect(await result).toBe('joined');
  await sockets[0]!.expire();
  expect([room.phase, room.peer, peers]).toMatchObject(['rejoining', null, [{ isClosed: true }]]);
  await expect(room.react('👍')).rejects.toMatchObject({ code: 'session_gone' });
  await sockets[1]!.admit();
  expect(sockets[1]!.sent[0]).toMatchObject({ type: 'join', rejoin: true, pass: 'pass1' });
  expect(sockets[1]!.sent).toContainEqual(expect.objectContaining({ type: 'hand', raised: true }));
  expect([room.phase, room.peer, room.stats.rejoins, hooks.back.mock.calls.length]).toEqual(['joined', peers[1], 1, 1]);
});

const openRooms = { rooms: [{ id: 'b1', name: 'Room 1', members: [] }], endsAt: 0 };

test.each([
  ['participant', 'b1', undefined, { isDisplaced: true, haveRoomsClosed: false }],
  ['participant', 'b1', openRooms, { isDisplaced: true, haveRoomsClosed: false }],
  ['participant', 'b1', { ...openRooms, assigned: 'b1' }, undefined],
  ['participant', '', undefined, undefined],
  ['host', 'b1', undefined, { isDisplaced: true, haveRoomsClosed: true }],
  ['host', '', undefined, { isDisplaced: false, haveRoomsClosed: true }],
  ['host', '', openRooms, undefined],
])('a %s in the room "%s" who rejoins and finds %j has the loss %j', async (role, room, breakouts, loss) => {
  const { store, publishing } = await startJoin();
  await sockets[0]!.admit({}, { role, breakouts: openRooms });
  await sockets[0]!.push({ seq: 1, type: 'moved', room, roster: [] });
  await sockets[0]!.expire();
  await sockets[1]!.admit({}, { role, breakouts });
  expect(store.get().breakoutLoss).toEqual(loss);
  expect(publishing.set.mock.calls).toEqual(loss?.isDisplaced ? [['microphone', false], ['screen', false]] : []);
});

test('a token that arrives after a leave is not used', async () => {
  let supply = (_token: string): void => {};
  const { room, publishing, result } = await startJoin(() => new Promise((resolve) => { supply = resolve; }));
  room.leave();
  expect(await result).toBe('interrupted');
  supply('token');
  await elapse(60_000);
  expect([sockets, publishing.applyToken.mock.calls]).toEqual([[], []]);
});

test('a leave follows a join that has no reply yet, and the late reply opens nothing', async () => {
  const { room, store, result } = await startJoin();
  room.leave();
  await sockets[0]!.admit();
  expect([await result, sockets[0]!.sent.map(({ type }) => type), peers, store.get().screen]).toEqual(['interrupted', ['join', 'leave'], [], 'preview']);
});

test('a leave in the lobby closes its socket and leaves no timer', async () => {
  const { room, store, result } = await startJoin();
  await sockets[0]!.refuse('lobby');
  await sockets[1]!.push({ type: 'lobby', state: 'waiting', hosted: true });
  expect([room.phase, store.get().lobby]).toEqual(['waiting', 'hosted']);
  room.leave();
  expect([await result, store.get().lobby, sockets[1]!.isClosed, vi.getTimerCount()]).toEqual(['interrupted', '', true, 0]);
});

test('an admitted client joins with the token of the lobby', async () => {
  await startJoin();
  await sockets[0]!.refuse('lobby');
  await sockets[1]!.push({ type: 'lobby', state: 'admitted', pass: 'admitted' });
  expect(sockets[2]!.sent).toMatchObject([{ type: 'join', pass: 'admitted' }]);
});

test.each([['e2ee-required', 'e2ee_unsupported'], [undefined, 'forbidden']])('a join that is forbidden with the cause %s fails with %s', async (cause, code) => {
  const { result } = await startJoin();
  await sockets[0]!.refuse('forbidden', cause);
  expect(await result).toBe(code);
});

test.each([
  [{ reason: 'room_closed', cause: 'link-replaced' }, 'ended', 0],
  [{ reason: 'admin', cause: 'device-wiped' }, 'removed', 1],
])('the event removed with %o ends the stay', async (event, over, accessChecks) => {
  const { room, store, hooks } = await startJoin();
  await sockets[0]!.admit();
  await sockets[0]!.push({ seq: 1, type: 'removed', ...event });
  room.rejoin(0);
  await elapse(60_000);
  expect(store.get()).toMatchObject({ screen: 'over', over, problem: event.cause });
  expect([sockets.length, peers[0]!.isClosed, hooks.accessEnded.mock.calls.length]).toEqual([1, true, accessChecks]);
});

test('a signed-out user does not rejoin as a guest', async () => {
  const { store, hooks } = await startJoin();
  await sockets[0]!.admit({ domain: 'example.org' });
  hooks.isRevoked.mockReturnValue(true);
  await sockets[0]!.expire();
  expect([sockets.length, store.get()]).toMatchObject([1, { over: 'removed', problem: 'signed-out' }]);
});
