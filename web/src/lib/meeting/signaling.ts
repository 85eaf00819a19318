// The signaling session: one WebSocket after another that are one session to
// everybody else. Owns request ids, the sequence of events, the heartbeat and
// resuming. Promises: events reach the handler in order, each once; a request
// survives a drop of the socket and is done once, however often it is sent: it
// keeps its id, by which the server knows it. Does not rejoin: when the seat is
// gone it says so and is done.

import { Failure, convertRefusal } from '../api';
import { subprotocols, takeSocket } from './earlysocket';
import { KeepaliveWatch } from './keepalive';
import { trace } from '../trace';
import { closeCodes, protocolVersion } from '../wire';
import type { ClientRequest, JoinOK, JoinRequest, PingOK, ReplyTo, ResumeOK, ServerEvent, WireError } from '../wire';

/** Why a session is over without our asking. */
export type Lost = 'expired' | 'replaced' | 'removed' | 'refused';

export interface SignalingHandler {
  /** Runs before the first event of the session can arrive. */
  joined(reply: JoinOK): void;
  event(event: ServerEvent): void;
  status(status: 'open' | 'resuming'): void;
  resumed?(reply: ResumeOK): void;
  lost(why: Lost): void;
}

type Timer = ReturnType<typeof setTimeout>;
/** The name of a signaling request. */
export type RequestType = ClientRequest['type'];
/** The fields of a signaling request, without its type. */
export type Fields<T extends RequestType> = Omit<Extract<ClientRequest, { type: T }>, 'type'>;

interface Pending {
  body: object | null; // null for resume and ping: they belong to their socket
  resolve(reply: unknown): void;
  reject(failure: Failure): void;
}

interface Seat {
  session: string;
  resumeToken: string;
  resumeWindowMs: number;
  heartbeatMs: number;
}

const terminal: ReadonlyMap<number, Lost> = new Map<number, Lost>([
  [closeCodes.takenOver, 'replaced'],
  [closeCodes.violation, 'refused'],
  [closeCodes.removed, 'removed'],
  [closeCodes.expired, 'expired'],
  [closeCodes.goingAway, 'expired'],
]);
const attemptTimeoutMs = 6000;
/** The timeout for a lossy link, on which TCP retransmits several times in a row. */
export const slowLinkTimeoutMs = 15_000;
const timeoutRoundTrips = 10;
const openRoundTrips = 3; // TCP, TLS and the upgrade
// A resume gives up on a dead address quickly, but later attempts allow for a slow network.
const resumeOpenTimeoutsMs = [1500, 3500];
const networkProbeMs = 3000;
const pathCheckMs = 200;
const overdueMs = 2000;
const overdueProbeMs = 2000;
const stableMs = 1000; // a socket that fails sooner after a resume does not reset the backoff
const takeoverRetriesMs = [0, 100];
const longestSpreadMs = 5000;
const queuedRequests = 64;
const backoffMs = [300, 1000, 2000, 4000];
const temporaryCodes: ReadonlySet<string> = new Set(['network', 'internal', 'rate_limited', 'too_many', 'unavailable']);
const movingCloseCodes: readonly number[] = [1012, closeCodes.moved]; // the meeting is changing nodes

/** The wait before attempt n (from 0): 0.3, 1, 2, 4, 4 … s, give or take a fifth, so that a room does not come back as one. */
export function backoff(attempt: number, random: () => number): number {
  const base = backoffMs[Math.min(attempt, backoffMs.length - 1)] ?? 0;
  return Math.round(base * (0.8 + 0.4 * random()));
}

/** The wait before attempt n (from 0) to replace a socket: none, 0.1 s, then {@link backoff}. */
export function reconnectDelay(attempt: number, random: () => number): number {
  const quick = takeoverRetriesMs[attempt];
  return quick === undefined ? backoff(attempt - takeoverRetriesMs.length, random) : Math.round(quick * (0.5 + random()));
}

/** Whether a refusal to resume or to knock may pass, as while another node takes the meeting over. */
export function isTemporary(failure: Failure): boolean {
  return failure.retryAfterMs > 0 || temporaryCodes.has(failure.code);
}

export class Signaling {
  private readonly url: string;
  private readonly handler: SignalingHandler;
  private readonly random: () => number;

  private state: 'idle' | 'joining' | 'open' | 'resuming' | 'closed' = 'idle';
  private socket: WebSocket | null = null;
  private replaced: WebSocket | null = null; // open until the resume ends, so that the roster shows no absence
  private seat: Seat | null = null;
  private lastSeq = 0;

  private nextId = 1;
  private readonly pending = new Map<number, Pending>();

  private spreadMs = 0; // over which a busy node wants its clients to spread their resumes
  private awaitingTurn = false;
  private droppedAt = 0;
  private resumedAt = -Infinity;
  private attempt = 0;
  private timeouts = 0; // of attempts since the socket was dropped
  private roundTripMs = 0; // the latest sample
  private received = 0; // frames
  private probeDeadline = 0; // 0 while no ping is outstanding
  private failedProbes = 0; // in a row
  private overdueTimer: Timer | undefined;
  private retryTimer: Timer | undefined;
  private attemptTimer: Timer | undefined;
  private heartbeatTimer: Timer | undefined;
  private readonly keepalive = new KeepaliveWatch({
    open: () => new WebSocket(this.url, subprotocols),
    replace: (spare) => this.dropped(0, spare),
  });

  constructor(url: string, handler: SignalingHandler, random: () => number = Math.random) {
    this.url = url;
    this.handler = handler;
    this.random = random;
  }

  /** Opens the session. It does not retry. */
  join(request: Omit<JoinRequest, 'type' | 'version'>, openTimeoutMs = attemptTimeoutMs): Promise<JoinOK> {
    return new Promise((resolve, reject) => {
      this.state = 'joining';
      const fail = (failure: Failure) => {
        reject(failure); // first: closing rejects what is pending with another code
        this.close();
      };
      const id = this.nextId++;
      const pending: Pending = {
        body: { ...request, type: 'join', version: protocolVersion },
        resolve: (reply) => {
          const ok = reply as JoinOK;
          this.seat = ok;
          this.enter();
          try {
            this.handler.joined(ok);
          } catch (e) { // as where the browser has no WebRTC: then a seat is of no use
            reject(e instanceof Failure ? e : new Failure('media', String(e)));
            return this.leave();
          }
          resolve(ok);
        },
        reject: fail,
      };
      this.pending.set(id, pending); // before the socket opens: who leaves until then ends this, too
      this.connect(openTimeoutMs, {
        opened: () => this.send(id, pending),
        failed: (code) => fail(new Failure('network', '', movingCloseCodes.includes(code) ? 100 : 0)),
      });
    });
  }

  /** Sends now, or after the resume that is under way. */
  request<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]> {
    return new Promise((resolve, reject) => {
      if (this.state !== 'open' && this.state !== 'resuming') {
        reject(new Failure('session_gone'));
        return;
      }
      if (this.pending.size >= queuedRequests) {
        reject(new Failure('rate_limited'));
        return;
      }
      const pending: Pending = {
        body: { ...fields, type },
        resolve: resolve as (reply: unknown) => void,
        reject,
      };
      const id = this.nextId++;
      this.pending.set(id, pending);
      if (this.state === 'open') this.send(id, pending);
      this.hurry();
      this.watchRequests();
    });
  }

  /** The network may have changed: retry now, or see whether the socket still lives. */
  nudge(): void {
    if (this.awaitingTurn) return this.hurry();
    if (this.state === 'resuming') {
      clearTimeout(this.retryTimer);
      this.resume();
    } else {
      this.probe();
    }
  }

  /**
   * Resumes unless the socket shows life in time: a cut link closes no socket. Each failed probe in
   * a row doubles the timeout, so that a slow link can deliver a large frame.
   */
  probe(timeoutMs = networkProbeMs): void {
    this.ping(Math.min(this.extendTimeout(timeoutMs) * 2 ** this.failedProbes, this.heartbeatMs));
  }

  /**
   * Media has stopped: unless a ping is answered soon, a spare socket races the current one. If media
   * has returned by then, it was an outage, and the current socket only waits for TCP to retransmit.
   */
  checkPath(hasMediaReturned?: () => Promise<boolean>): void {
    if (this.state !== 'open') return;
    this.probe();
    const roundTripMs = Math.min(this.roundTripMs, this.keepalive.openMs / openRoundTrips); // the latest sample may span an outage
    this.keepalive.expectFrame(pathCheckMs + 2 * roundTripMs, hasMediaReturned && (async () => {
      if (!await hasMediaReturned()) return false;
      this.probeDeadline = 0; // the timeout starts again, now that a reply can arrive
      this.probe();
      return true;
    }));
  }

  // On a slow link, replacing a socket takes longer than waiting for a retransmission.
  private extendTimeout(timeoutMs: number): number {
    return Math.max(timeoutMs, Math.min(timeoutRoundTrips * this.roundTripMs, slowLinkTimeoutMs));
  }

  private get heartbeatMs(): number {
    return this.seat?.heartbeatMs || 10_000;
  }

  /** Ends the socket as a broken network would; the session resumes. For tests. */
  drop(): void {
    if (this.state === 'open') this.dropped(0);
  }

  /** Leaves politely: tells the server, also right behind a join or resume without an answer yet, and is gone. */
  leave(returning = false): void {
    if (this.socket?.readyState === WebSocket.OPEN) {
      this.socket.send(JSON.stringify({ id: this.nextId++, type: 'leave', ...(returning && { returning }) }));
    }
    this.close();
  }

  /** Ends without a word. May be called twice. */
  close(): void {
    this.state = 'closed';
    this.detach(1000);
    clearTimeout(this.retryTimer);
    clearTimeout(this.overdueTimer);
    const failure = new Failure('session_gone');
    const waiting = [...this.pending.values()];
    this.pending.clear();
    for (const p of waiting) p.reject(failure);
  }

  // A socket, until it fails or is replaced. `opened` sends the first request.
  private connect(openTimeoutMs: number, on: { opened(socket: WebSocket): void; failed(code: number): void }, spare?: WebSocket): void {
    if (!spare) this.detach(1000);
    const early = this.state === 'joining' ? takeSocket(this.url) : undefined;
    let socket: WebSocket;
    try {
      socket = spare ?? early?.socket ?? new WebSocket(this.url, subprotocols);
    } catch {
      on.failed(0);
      return;
    }
    this.socket = socket;
    const ended = (why: string, code: number) => {
      trace('ws ended', `${why} ${code}`);
      this.detach(1000);
      if (this.state === 'open') this.dropped(code);
      else on.failed(code);
    };
    const limit = (ms: number) => {
      clearTimeout(this.attemptTimer);
      this.attemptTimer = setTimeout(() => {
        this.timeouts++;
        ended('timeout', 0);
      }, ms);
    };
    const opened = () => {
      limit(this.state === 'joining' ? slowLinkTimeoutMs : this.extendTimeout(attemptTimeoutMs));
      on.opened(socket);
    };
    socket.onmessage = (message) => {
      const why = this.receive(String(message.data));
      if (why !== '') ended(why, 0);
      else if (this.socket === socket && this.state === 'open') this.keepalive.restart(Math.min(this.spreadMs, longestSpreadMs) * this.random());
    };
    socket.onclose = (close) => ended('closed', close.code);
    if (spare) return opened();
    const openedIn = (ms: number) => {
      this.keepalive.addOpenTime(ms);
      this.roundTripMs = ms / openRoundTrips;
      opened();
    };
    if (early && socket.readyState === WebSocket.OPEN) return openedIn(early.openMs);
    const startedAt = early?.startedAt ?? Date.now();
    socket.onopen = () => openedIn(Date.now() - startedAt);
    limit(openTimeoutMs);
  }

  private getResumeOpenTimeout(): number {
    if (!this.keepalive.seen) return this.extendTimeout(resumeOpenTimeoutsMs[this.timeouts] ?? attemptTimeoutMs);
    const timeoutMs = this.keepalive.getOpenTimeout(this.timeouts);
    return this.timeouts < takeoverRetriesMs.length ? timeoutMs : this.extendTimeout(timeoutMs); // one late reply must not delay a failover
  }

  private closeReplaced(): void {
    this.replaced?.close(1000);
    this.replaced = null;
  }

  private detach(code: number, keepOpen = false): void {
    this.keepalive.stop();
    this.keepalive.intervalMs = 0;
    this.closeReplaced();
    clearTimeout(this.attemptTimer);
    clearTimeout(this.heartbeatTimer);
    const socket = this.socket;
    this.socket = null;
    if (!socket) return;
    socket.onopen = socket.onmessage = socket.onclose = socket.onerror = null;
    if (keepOpen) this.replaced = socket;
    else socket.close(code);
    for (const [id, p] of this.pending) {
      if (p.body === null) this.pending.delete(id);
    }
  }

  private enter(): void {
    clearTimeout(this.attemptTimer);
    this.closeReplaced();
    this.state = 'open';
    this.beat();
  }

  private dropped(code: number, spare?: WebSocket): void {
    this.detach(1000, !!spare);
    const why = terminal.get(code);
    if (why) return this.end(why);
    this.state = 'resuming';
    this.droppedAt = Date.now();
    this.timeouts = 0;
    if (this.droppedAt - this.resumedAt > stableMs) this.attempt = 0;
    if (spare) {
      this.handler.status('resuming');
      return this.resume(spare);
    }
    this.awaitingTurn = true;
    if (this.spreadMs <= 0 || this.pending.size > 0) return this.hurry();
    this.retryTimer = setTimeout(() => this.hurry(), Math.min(this.spreadMs, longestSpreadMs) * (1 + 7 * this.random()) / 8);
  }

  /** Ends the delay with which an idle client of a busy node resumes. */
  hurry(): void {
    if (!this.awaitingTurn || this.state !== 'resuming') return;
    this.awaitingTurn = false;
    this.handler.status('resuming');
    this.retryLater();
  }

  private retryLater(atLeastMs = 0): void {
    const seat = this.seat;
    if (!seat || this.state !== 'resuming') return;
    const wait = Math.max(atLeastMs, reconnectDelay(this.attempt++, this.random));
    if (Date.now() + wait - this.droppedAt > seat.resumeWindowMs) return this.end('expired');
    clearTimeout(this.retryTimer);
    if (wait === 0) this.resume(); // a background tab would delay a timer
    else this.retryTimer = setTimeout(() => this.resume(), wait);
  }

  private resume(spare?: WebSocket): void {
    const seat = this.seat;
    if (!seat || this.state !== 'resuming') return;
    this.connect(this.getResumeOpenTimeout(), {
      opened: (socket) => {
        const id = this.nextId++;
        this.pending.set(id, {
          body: null,
          resolve: (reply) => {
            this.enter();
            this.resumedAt = Date.now();
            trace('signaling resumed', `${this.lastSeq} to ${(reply as ResumeOK).seq}`);
            for (const [earlier, p] of this.pending) this.send(earlier, p);
            this.handler.status('open');
            this.handler.resumed?.(reply as ResumeOK);
          },
          reject: (failure) => {
            trace('resume refused', failure.code);
            this.detach(1000);
            // In a partition only one node can accept, and the load balancer may need many attempts to pick it.
            if (failure.code === 'unavailable' && failure.retryAfterMs > 0 && failure.retryAfterMs < 1000) this.attempt = Math.min(this.attempt, takeoverRetriesMs.length);
            if (isTemporary(failure)) this.retryLater(failure.retryAfterMs);
            else this.end('expired');
          },
        });
        socket.send(JSON.stringify({
          id, type: 'resume', version: protocolVersion, session: seat.session, resumeToken: seat.resumeToken, lastSeq: this.lastSeq,
        }));
      },
      failed: (code) => {
        const why = terminal.get(code);
        if (why) this.end(why);
        else this.retryLater();
      },
    }, spare);
  }

  private end(why: Lost): void {
    if (this.state === 'closed') return;
    this.close();
    this.handler.lost(why);
  }

  // What is wrong with the frame, '' if nothing.
  private receive(text: string): string {
    let frame: { re?: number; type: string; seq?: number; nextMs?: number; error?: WireError };
    try {
      frame = JSON.parse(text);
    } catch {
      return 'not json';
    }
    if (frame.type === 'keepalive') { // from the entry node, so it says nothing about the owner
      this.keepalive.intervalMs = Number(frame.nextMs) || 0;
      return '';
    }
    this.received++;
    if (frame.re !== undefined) {
      this.reply(frame.re, frame);
      return '';
    }
    if (frame.seq === undefined || this.state !== 'open') return 'unexpected frame';
    if (frame.seq === 0 && (frame.type === 'whiteboard' || frame.type === 'reaction')) this.handler.event(frame as unknown as ServerEvent);
    if (frame.seq <= this.lastSeq) return ''; // seen before the drop
    if (frame.seq !== this.lastSeq + 1) return 'gap'; // the resume asks again from where we stand
    this.lastSeq = frame.seq;
    this.handler.event(frame as unknown as ServerEvent);
    return '';
  }

  private reply(id: number, frame: { type: string; error?: WireError }): void {
    const pending = this.pending.get(id);
    if (!pending) return;
    this.pending.delete(id);
    if (frame.type === 'error') {
      pending.reject(convertRefusal(frame.error ?? {}));
    } else {
      pending.resolve(frame);
    }
  }

  private send(id: number, pending: Pending): void {
    this.socket?.send(JSON.stringify({ ...pending.body, id }));
  }

  private beat(): void {
    clearTimeout(this.heartbeatTimer);
    this.probeDeadline = 0;
    this.heartbeatTimer = setTimeout(() => this.ping(this.heartbeatMs), this.heartbeatMs);
  }

  // Probes the socket while any request has been without a reply for overdueMs.
  private watchRequests(): void {
    if (this.overdueTimer !== undefined) return;
    const sent = [...this.pending].filter(([, p]) => p.body !== null).map(([id]) => id);
    if (sent.length === 0) return;
    this.overdueTimer = setTimeout(() => {
      this.overdueTimer = undefined;
      if (sent.some((id) => this.pending.has(id))) this.probe(overdueProbeMs);
      this.watchRequests();
    }, overdueMs);
  }

  // Drops the socket if no frame at all follows a ping. A background tab's timers come late, so
  // silence is counted from the ping and not from the last frame.
  private ping(timeoutMs: number): void {
    const socket = this.socket;
    if (this.state !== 'open' || !socket) return;
    if (this.probeDeadline !== 0 && this.probeDeadline <= Date.now() + timeoutMs) return;
    const id = this.nextId++;
    const sentAt = Date.now();
    const answered = () => { // an error is a sign of life too
      this.roundTripMs = Date.now() - sentAt;
      this.failedProbes = 0;
      this.beat();
    };
    const resolve = (reply: unknown) => {
      this.spreadMs = (reply as PingOK).resumeSpreadMs ?? 0;
      answered();
    };
    this.pending.set(id, { body: null, resolve, reject: answered });
    socket.send(JSON.stringify({ id, type: 'ping', lastSeq: this.lastSeq }));
    const wait = () => {
      const received = this.received;
      clearTimeout(this.heartbeatTimer);
      this.probeDeadline = Date.now() + timeoutMs;
      this.heartbeatTimer = setTimeout(() => {
        if (this.received !== received) return wait();
        this.failedProbes++;
        this.dropped(0);
      }, timeoutMs);
    };
    wait();
  }
}
