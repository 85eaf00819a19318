import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Backend } from './backend';
import { EventSocket } from './socket';
import { Transport } from './transport';

let roundTripMs: number;
let transport: Transport;
let socket: EventSocket;
const disconnected = vi.fn<() => void>();

class ServerSocket {
  onopen?: () => void;
  onmessage?: (event: { data: string }) => void;
  close = vi.fn();
  constructor() {
    setTimeout(() => this.onopen?.());
  }
  send(): void {
    setTimeout(() => this.onmessage?.({ data: '{"type":"ready"}' }), roundTripMs);
  }
}

beforeEach(async () => {
  vi.useFakeTimers();
  vi.stubGlobal('WebSocket', ServerSocket);
  vi.stubGlobal('document', new EventTarget());
  vi.stubGlobal('fetch', () => new Promise(() => undefined));
  disconnected.mockClear();
  roundTripMs = 50;
  transport = new Transport({ origin: '', agent: { authorization: async () => ({}) } as unknown as Backend['agent'] });
  socket = new EventSocket('', transport, { connected: vi.fn(), received: vi.fn(), disconnected });
  socket.connect();
  await vi.advanceTimersByTimeAsync(100);
});

afterEach(() => {
  socket.close();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const sendRequest = (): void => void transport.attempt('GET', '/spaces');
const showPage = (): void => void document.dispatchEvent(new Event('visibilitychange'));

test.each([['a request', sendRequest], ['becoming visible', showPage]])('only a dead connection is dropped, within 5 s of %s', async (_, trigger) => {
  trigger();
  await vi.advanceTimersByTimeAsync(5000);
  expect(disconnected).not.toHaveBeenCalled();
  roundTripMs = 1e6;
  trigger();
  await vi.advanceTimersByTimeAsync(5000);
  expect(socket.connected).toBe(false);
});

test('a slow link loses its socket only once', async () => {
  roundTripMs = 4000;
  for (let i = 0; i < 5; i++) {
    sendRequest();
    await vi.advanceTimersByTimeAsync(10_000);
  }
  expect(disconnected).toHaveBeenCalledOnce();
});
