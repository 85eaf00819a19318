import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Failure } from '../api';
import { Lobby } from './lobby';

class FakeSocket {
  static readonly OPEN = 1;
  static all: FakeSocket[] = [];
  readyState = 1;
  sent: { type: string; token?: string }[] = [];
  onopen: (() => void) | null = null;
  onmessage: ((m: { data: string }) => void) | null = null;
  onclose: (() => void) | null = null;
  constructor() {
    FakeSocket.all.push(this);
  }
  send(text: string): void {
    this.sent.push(JSON.parse(text));
  }
  close(): void {
    this.readyState = 3;
  }
  push(frame: object): void {
    this.onmessage?.({ data: JSON.stringify(frame) });
  }
}

beforeEach(() => {
  vi.useFakeTimers();
  FakeSocket.all = [];
  vi.stubGlobal('WebSocket', FakeSocket);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

async function knocking() {
  const hosted: (boolean | 'disconnected')[] = [];
  let tokens = 0;
  const lobby = new Lobby('wss://x/ws', 'Ann', { token: async () => `t${++tokens}`, waiting: (is) => hosted.push(is), disconnected: () => hosted.push('disconnected') });
  const leaving = new AbortController();
  const over = lobby.wait(leaving.signal).catch((e: unknown) => e as Failure);
  const next = async (ms = 0) => {
    await vi.advanceTimersByTimeAsync(ms);
    const socket = FakeSocket.all[FakeSocket.all.length - 1]!;
    socket.onopen?.();
    return socket;
  };
  return { lobby, leaving, over, hosted, next };
}

test('who knocks waits, through a lost connection, until a host opens', async () => {
  const { over, hosted, next } = await knocking();
  const first = await next();
  expect(first.sent[0]).toMatchObject({ type: 'knock', token: 't1', name: 'Ann' });
  first.push({ re: 1, type: 'knock.ok', knock: 'k', resumeToken: 'r' });
  first.push({ seq: 1, type: 'lobby', state: 'waiting', hosted: false });
  first.onclose?.();
  const second = await next(1000);
  expect(second).not.toBe(first);
  expect(second.sent[0]).toMatchObject({ token: 't2', resumeToken: 'r' });
  second.push({ seq: 1, type: 'lobby', state: 'waiting', hosted: true });
  second.push({ seq: 2, type: 'lobby', state: 'admitted', hosted: true, pass: 'p' });
  expect(await over).toBe('p');
  expect(hosted).toEqual([false, 'disconnected', true]);
  expect(second.readyState).toBe(3);
});

test('a wait ends by the host, by a lock, or by giving up', async () => {
  const by = async (act: (socket: FakeSocket, leaving: AbortController) => void) => {
    const { leaving, over, next } = await knocking();
    act(await next(), leaving);
    return ((await over) as Failure).code;
  };
  expect(await by((s) => s.push({ type: 'lobby', state: 'refused' }))).toBe('turned_away');
  expect(await by((s) => s.push({ type: 'lobby', state: 'closed' }))).toBe('room_closed');
  expect(await by((s) => s.push({ type: 'error', error: { code: 'room_locked', message: '', retryAfterMs: 0 } }))).toBe('room_locked');
  expect(await by((_, leaving) => leaving.abort())).toBe('interrupted');
});

test('a socket that takes seven seconds to open is used on the second attempt', async () => {
  const { next, leaving } = await knocking();
  await next(4000 + 7000);
  expect(FakeSocket.all.map(({ sent }) => sent.length)).toEqual([0, 1]);
  leaving.abort();
});

test('a connection that is dead without a word is noticed', async () => {
  const { next, leaving } = await knocking();
  const first = await next();
  await next(10_000); // a ping, and no answer
  expect(first.sent.map((f) => f.type)).toContain('ping');
  await next(12_000);
  expect(FakeSocket.all.length).toBe(2);
  leaving.abort();
});
