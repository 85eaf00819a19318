// The wait in the lobby: knocks, reports the state, and ends with a rejoin token or a Failure. It
// knocks again after a lost connection.

import { Failure, convertRefusal, failureOf } from '../api';
import { isTemporary, reconnectDelay, slowLinkTimeoutMs } from './retrypolicy';
import type { UnencryptedWait } from './state';
import { trace } from '../trace';
import { protocolVersion, subprotocol } from '../wire';
import type { KnockOK, LobbyEvent, WireError } from '../wire';

export interface LobbyHooks {
  /** A join token; the wait may outlive the first one. */
  token(): Promise<string>;
  /** The version of end-to-end encryption that the client supports; undefined for none. */
  readonly e2ee?: number | undefined;
  /** Reports that the client waits, whether a host is present, and whether it waits for lack of encryption. */
  waiting(hosted: boolean, unencrypted: UnencryptedWait): void;
  /** Reports that the connection is lost, until the next call of `waiting`. */
  disconnected(): void;
}

const pingEveryMs = 10_000;
const openTimeoutMs = 4000;
const triesAtMost = 100; // in a row without an answer: some minutes

export class Lobby {
  private readonly url: string;
  private readonly name: string;
  private readonly hooks: LobbyHooks;
  private readonly over: Promise<string>;
  private settle: { resolve(pass: string): void; reject(failure: Failure): void } = { resolve() {}, reject() {} };
  private socket: WebSocket | null = null;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private openTimer: ReturnType<typeof setTimeout> | undefined;
  private ended = false;
  private tries = 0;
  private heard = true;
  private unencrypted: UnencryptedWait = '';
  /** Keeps the place in the queue, or a host's decision, across connections. */
  private resumeToken: string | undefined;

  constructor(url: string, name: string, hooks: LobbyHooks) {
    this.url = url;
    this.name = name;
    this.hooks = hooks;
    this.over = new Promise((resolve, reject) => { this.settle = { resolve, reject }; });
  }

  /** Knocks, and resolves to a rejoin token. The wait ends with `interrupted` when the signal is aborted. */
  wait(signal: AbortSignal): Promise<string> {
    signal.addEventListener('abort', () => this.end(new Failure('interrupted')));
    void this.knock();
    return this.over;
  }

  /** Ends the wait without an admission, so that the client joins again. */
  skip(): void {
    this.end('');
  }

  private async knock(): Promise<void> {
    let token: string;
    try {
      token = await this.hooks.token();
    } catch (e) {
      return this.again(failureOf(e));
    }
    if (this.ended) return;
    const socket = new WebSocket(this.url, subprotocol);
    this.socket = socket;
    socket.onopen = () => {
      clearTimeout(this.openTimer);
      socket.send(JSON.stringify({ id: 1, type: 'knock', version: protocolVersion, token, name: this.name, resumeToken: this.resumeToken, e2ee: this.hooks.e2ee }));
    };
    socket.onmessage = (message) => this.receive(JSON.parse(String(message.data)));
    socket.onclose = () => this.again(new Failure('network'));
    this.openTimer = setTimeout(() => this.again(new Failure('network')), Math.min(openTimeoutMs * 2 ** this.tries, slowLinkTimeoutMs));
    this.heard = true;
    this.beat(socket, 2);
  }

  private beat(socket: WebSocket, id: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      if (!this.heard) return this.again(new Failure('network'));
      this.heard = false;
      if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ id, type: 'ping' }));
      this.beat(socket, id + 1);
    }, pingEveryMs);
  }

  private receive(frame: LobbyEvent | { type: 'error'; error: WireError } | KnockOK | { type: 'ping.ok' }): void {
    this.heard = true;
    if (frame.type === 'error') return this.again(convertRefusal(frame.error));
    this.tries = 0;
    if (frame.type === 'knock.ok') {
      this.resumeToken = frame.resumeToken;
      this.unencrypted = frame.mayJoin ? 'host' : frame.unencrypted ? 'guest' : '';
    }
    if (frame.type !== 'lobby') return;
    trace('lobby', frame.state);
    if (frame.state === 'waiting') this.hooks.waiting(frame.hosted, this.unencrypted);
    else if (frame.state === 'admitted') this.end(frame.pass ?? '');
    else this.end(new Failure(frame.state === 'closed' ? 'room_closed' : frame.state === 'ended' ? 'meeting_ended' : 'turned_away'));
  }

  // Knocks again after what may pass; anything else is the end.
  private again(failure: Failure): void {
    if (this.ended) return;
    this.drop();
    if (failure.code === 'conflict') return this.end(''); // there is no lobby any more
    if (!isTemporary(failure) || this.tries >= triesAtMost) return this.end(failure);
    this.hooks.disconnected();
    this.timer = setTimeout(() => void this.knock(), Math.max(failure.retryAfterMs, reconnectDelay(this.tries++, Math.random)));
  }

  private end(how: string | Failure): void {
    if (this.ended) return;
    this.ended = true;
    this.drop();
    if (how instanceof Failure) this.settle.reject(how);
    else this.settle.resolve(how);
  }

  private drop(): void {
    clearTimeout(this.openTimer);
    clearTimeout(this.timer);
    const socket = this.socket;
    this.socket = null;
    if (!socket) return;
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close(1000);
  }
}
