// The signaling requests that have no reply yet. Each keeps its ID across sockets, by which the
// server recognizes a repetition.

import { Failure, convertRefusal } from '../api';
import type { WireError } from '../wire';

export interface PendingRequest {
  /** Null for resume and ping, which belong to their socket and are not sent again. */
  readonly body: object | null;
  resolve(reply: unknown): void;
  reject(failure: Failure): void;
}

const overdueMs = 2000;

export class PendingRequests {
  private readonly byId = new Map<number, PendingRequest>();
  private readonly onOverdue: () => void;
  private nextId = 1;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onOverdue: () => void) {
    this.onOverdue = onOverdue;
  }

  get size(): number {
    return this.byId.size;
  }

  /** Returns the ID for a request whose reply nobody awaits. */
  takeId(): number {
    return this.nextId++;
  }

  /** Returns the request's ID. */
  add(request: PendingRequest): number {
    const id = this.takeId();
    this.byId.set(id, request);
    return id;
  }

  /** Returns the frames that a new socket has to send again, in their order. */
  listFrames(): object[] {
    return [...this.byId].map(([id, { body }]) => ({ ...body, id }));
  }

  settle(id: number, reply: { type: string; error?: WireError }): void {
    const request = this.byId.get(id);
    this.byId.delete(id);
    if (reply.type === 'error') request?.reject(convertRefusal(reply.error ?? {}));
    else request?.resolve(reply);
  }

  /** Forgets the requests that belong to a socket. */
  dropUnrepeatable(): void {
    for (const [id, { body }] of this.byId) if (body === null) this.byId.delete(id);
  }

  /** Calls `onOverdue` periodically, while any request has been without a reply for a whole period. */
  watch(): void {
    if (this.timer !== undefined) return;
    const sent = [...this.byId].filter(([, { body }]) => body !== null).map(([id]) => id);
    if (sent.length === 0) return;
    this.timer = setTimeout(() => {
      this.timer = undefined;
      if (sent.some((id) => this.byId.has(id))) this.onOverdue();
      this.watch();
    }, overdueMs);
  }

  rejectAll(): void {
    clearTimeout(this.timer);
    const requests = [...this.byId.values()];
    this.byId.clear();
    for (const request of requests) request.reject(new Failure('session_gone'));
  }
}
