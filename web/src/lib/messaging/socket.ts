// The event socket. It authenticates, and reconnects until it is closed.

import type { Refused } from '../api';
import { listenForReturn } from '../pageevents';
import { retryDelayMs } from './transport';
import type { Transport } from './transport';
import { basePath } from './wire';
import type { Command, Event } from './wire';

const path = '/events';
const statusUnauthorized = 4001;
const replyTimeoutMs = 20_000;
const probeTimeoutMs = 2500;
// Shorter than the fifth of its lifetime that a token has left when it is refreshed. The exchange
// also detects a dead connection.
const reauthenticationMs = 30_000;

export interface SocketListener {
  connected(): void;
  disconnected(): void;
  received(event: Event): void;
}

export class EventSocket {
  private readonly url: string;
  private readonly transport: Transport;
  private readonly listener: SocketListener;
  /** Commands that each new connection repeats, by type. */
  private readonly standing = new Map<Command['type'], Command>();
  private socket: WebSocket | null = null;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private authorization = '';
  private failures = 0;
  private ready = false;
  private probeTimer: ReturnType<typeof setTimeout> | undefined;
  private askedAt = 0; // the start of the latest authentication
  private failedProbes = 0; // since the last prompt answer
  private lifetime: AbortController | undefined;

  constructor(origin: string, transport: Transport, listener: SocketListener) {
    this.url = origin.replace(/^http/, 'ws') + basePath + path;
    this.transport = transport;
    this.listener = listener;
    transport.onOverdue = () => this.checkConnection();
  }

  get connected(): boolean {
    return this.ready;
  }

  /** Opens a connection now, in place of any other. */
  connect(): void {
    this.close();
    const socket = new WebSocket(this.url, 'sotto.messaging.v1');
    this.socket = socket;
    this.lifetime = new AbortController();
    listenForReturn(() => this.checkConnection(), this.lifetime.signal);
    socket.onopen = () => void this.authenticate(null);
    socket.onclose = (event) => {
      // Refreshing the token ends a session that has been signed out, which erases the messages.
      if (event.code === statusUnauthorized && this.ready) this.transport.authorize('GET', path, { authorization: this.authorization, nonce: '' }).catch(() => undefined);
      this.reconnectLater();
    };
    socket.onmessage = ({ data }: MessageEvent<string>) => this.handleEvent(JSON.parse(data) as Event);
    this.schedule(replyTimeoutMs, () => this.reconnectLater());
  }

  /** Drops the command while disconnected. */
  send(command: Command): void {
    if (this.ready) this.socket?.send(JSON.stringify(command));
  }

  /** Sends a command now and on every later connection, until one of the same type replaces it. */
  sendStanding(command: Command): void {
    if (JSON.stringify(this.standing.get(command.type)) === JSON.stringify(command)) return;
    this.standing.set(command.type, command);
    this.send(command);
  }

  close(): void {
    this.lifetime?.abort();
    this.cancelProbe();
    clearTimeout(this.timer);
    const { socket } = this;
    this.socket = null;
    this.ready = false;
    if (!socket) return;
    socket.onopen = socket.onclose = socket.onmessage = null;
    socket.close();
  }

  /** Reconnects unless a frame arrives in time. Each failure doubles the timeout, so that a slow link keeps its socket. */
  private checkConnection(): void {
    if (!this.ready || this.probeTimer) return;
    this.probeTimer = setTimeout(() => {
      this.failedProbes++;
      this.reconnectLater();
    }, Math.min(probeTimeoutMs * 2 ** this.failedProbes, replyTimeoutMs));
    void this.authenticate(null);
  }

  private cancelProbe(): void {
    clearTimeout(this.probeTimer);
    this.probeTimer = undefined;
  }

  private schedule(ms: number, action: () => void): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(action, ms);
  }

  private reconnectLater(): void {
    this.close();
    this.schedule(retryDelayMs(this.failures++), () => this.connect());
    this.listener.disconnected();
  }

  private async authenticate(refused: Refused | null): Promise<void> {
    const { socket } = this;
    this.schedule(replyTimeoutMs, () => this.reconnectLater());
    this.askedAt = Date.now();
    const credentials = await this.transport.authorize('GET', path, refused).catch(() => null);
    if (socket !== this.socket) return;
    if (!credentials) return this.reconnectLater();
    this.authorization = credentials.authorization;
    socket?.send(JSON.stringify({ type: 'authenticate', authorization: credentials.authorization, proof: credentials.dpop } satisfies Command));
  }

  private handleEvent(event: Event): void {
    this.cancelProbe();
    if (event.type === 'refused') {
      const isCredential = event.error.code === 'unauthorized' || event.error.code === 'use_dpop_nonce';
      if (!isCredential) return this.reconnectLater();
      return this.schedule(retryDelayMs(this.failures++), () => void this.authenticate({ authorization: this.authorization, nonce: event.nonce ?? '' }));
    }
    if (event.type !== 'ready') return this.listener.received(event);
    this.failures = 0;
    if (Date.now() - this.askedAt < probeTimeoutMs / 2) this.failedProbes = 0;
    this.schedule(reauthenticationMs, () => void this.authenticate(null));
    if (this.ready) return;
    this.ready = true;
    for (const command of this.standing.values()) this.send(command);
    this.listener.connected();
  }
}
