// One connection to a service with one session on it, and a way to ask that
// opens such a line when it is needed. Knows frames and ids, not what is said.

import { Failure } from '../api';
import type { Bytes } from './bytes';
import { bestSuite, kind, open, pad, reasons, verifyIdentity } from './channel';
import type { Peer, Session, Trust } from './channel';

const patienceMs = 20_000;
// A session lasts an hour; one that nobody has used for a while is closed sooner.
const idleMs = 60_000;
const oldMs = 55 * 60_000;

export type Answer = Readonly<Record<string, unknown>>;
export type Text = Readonly<Record<string, unknown>>;

/** The part of a WebSocket that is used. */
export type Socket = Pick<WebSocket, 'binaryType' | 'send' | 'close' | 'onopen' | 'onmessage' | 'onclose'>;

export interface Way {
  url: string;
  protocol: string;
  /** Name of the member by which answers are told apart. */
  id: 'id' | 'requestId';
  trust: Trust;
  /** Fetches the roots again after an untrusted certificate. They replace those in `trust`. */
  fetchRoots?: (() => Promise<Trust['roots']>) | undefined;
  /** Says who one is, before anything else is asked. */
  greet?: (line: Line) => Promise<void>;
  connect?: (url: string, protocol: string) => Socket;
}

/** Why a session ended that another try may replace. */
class Reset extends Failure {
  readonly reason: number;

  constructor(reason: number) {
    super(reason === reasons.busy ? 'busy' : reason === reasons.version ? 'unsupported_version' : 'interrupted', `reset ${reason}`);
    this.reason = reason;
  }
}

/** Frames of a socket, one after the other. */
class Frames {
  private readonly socket: Socket;
  private readonly queue: Bytes[] = [];
  private wake = () => {};
  private ended = false;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.binaryType = 'arraybuffer';
    socket.onmessage = ({ data }: MessageEvent<unknown>) => {
      if (data instanceof ArrayBuffer) this.queue.push(new Uint8Array(data));
      else this.ended = true; // nothing here speaks in text
      this.wake();
    };
    socket.onclose = () => {
      this.ended = true;
      this.wake();
    };
  }

  opened(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.socket.onopen = () => resolve();
      this.wake = () => reject(new Failure('network'));
    });
  }

  async receive(): Promise<Bytes> {
    while (this.queue.length === 0) {
      if (this.ended) throw new Failure('interrupted');
      await new Promise<void>((resolve) => { this.wake = resolve; });
    }
    return this.queue.shift()!;
  }

  /** The next frame, which is to be of this kind. */
  async expect(what: number): Promise<Bytes> {
    const frame = await this.receive();
    if (frame[0] === kind.reset) throw new Reset(frame[frame.length - 1] ?? 0);
    if (frame[0] !== what) throw new Failure('sealed', 'unexpected frame type');
    return frame;
  }

  send(frame: Bytes): void {
    if (this.ended) throw new Failure('interrupted');
    this.socket.send(frame);
  }

  close(): void {
    this.socket.close();
  }
}

export class Line {
  readonly session: Session;
  readonly since = Date.now();
  /** The number of responses so far. */
  received = 0;
  private readonly frames: Frames;
  private readonly id: Way['id'];
  private readonly waiting = new Map<string, { resolve: (a: Answer) => void; reject: (e: Failure) => void }>();
  private sending: Promise<void> = Promise.resolve();
  private over: Failure | null = null;
  private idle: ReturnType<typeof setTimeout> | undefined;

  constructor(frames: Frames, session: Session, id: Way['id']) {
    this.frames = frames;
    this.session = session;
    this.id = id;
    void this.read();
  }

  get usable(): boolean {
    return !this.over && Date.now() - this.since < oldMs;
  }

  /** Sends a text and waits for the answer that has its id. */
  ask(text: Text): Promise<Answer> {
    return new Promise<Answer>((resolve, reject) => {
      if (this.over) return reject(this.over);
      this.waiting.set(String(text[this.id]), { resolve, reject });
      clearTimeout(this.idle);
      this.sending = this.sending
        .then(async () => this.frames.send(await this.session.seal(pad(JSON.stringify(text)))))
        .catch((e: unknown) => this.end(e instanceof Failure ? e : new Failure('interrupted', String(e))));
    });
  }

  end(why: Failure): void {
    this.over ??= why;
    clearTimeout(this.idle);
    this.frames.close();
    for (const { reject } of this.waiting.values()) reject(why);
    this.waiting.clear();
  }

  private async read(): Promise<void> {
    try {
      for (;;) {
        const text = await this.session.open(await this.frames.expect(kind.data));
        const answer = JSON.parse(new TextDecoder().decode(text)) as Answer;
        const id = String(answer[this.id]);
        this.received++;
        this.waiting.get(id)?.resolve(answer);
        this.waiting.delete(id);
        if (this.waiting.size > 0) continue;
        clearTimeout(this.idle);
        this.idle = setTimeout(() => this.end(new Failure('interrupted', 'idle')), idleMs);
      }
    } catch (e) {
      this.end(e instanceof Failure ? e : new Failure('sealed', String(e)));
    }
  }
}

/** Asks a service, on a line that is opened with the first question and whenever the last one has ended. */
export class Asking {
  private readonly way: Way;
  private peer: Peer | null = null;
  private line: Promise<Line> | null = null;
  private pending = 0;
  private keepsAlive = true;

  constructor(way: Way) {
    this.way = way;
  }

  /**
   * With again, a text whose answer was lost with the line is sent a second time. Either its id tells the service that it is the same one, or it
   * is a function that makes the text for each try: one with a proof in it is good once.
   */
  async ask(question: Text | (() => Promise<Text>), again: boolean): Promise<Answer> {
    this.pending++;
    try {
      return await this.sendRequest(question, again);
    } finally {
      if (--this.pending === 0 && !this.keepsAlive) this.close();
    }
  }

  /** From now on, closes the connection whenever no request is pending. */
  disableKeepAlive(): void {
    this.keepsAlive = false;
    if (this.pending === 0) this.close();
  }

  private async sendRequest(question: Text | (() => Promise<Text>), again: boolean): Promise<Answer> {
    const end = Date.now() + patienceMs;
    for (let tries = 0; ; tries++) {
      const line = await within(end, this.open());
      const received = line.received;
      try {
        return await within(end, line.ask(typeof question === 'function' ? await question() : question));
      } catch (e) {
        // A host that has failed does not close its connections. The next request may reach another one.
        if (e instanceof Failure && e.code === 'network' && line.received === received) line.end(new Failure('interrupted', 'no response'));
        if (!again || tries > 0 || !(e instanceof Failure) || e.code !== 'interrupted') throw e;
      }
    }
  }

  /** Ends the line. The next question opens another one. */
  close(): void {
    this.line?.then((line) => line.end(new Failure('interrupted', 'closed')), () => {});
    this.line = null;
  }

  private async open(): Promise<Line> {
    const known = this.line;
    if (known && (await known.catch(() => null))?.usable) return known;
    if (this.line === known) this.line = this.connect(); // or somebody was faster
    return this.line!;
  }

  private async connect(): Promise<Line> {
    for (let tries = 0; ; tries++) {
      try {
        return await this.handshake();
      } catch (e) {
        // The service has another identity since: ask which.
        if (!(e instanceof Reset) || e.reason !== reasons.identity || tries > 0) throw e;
        this.peer = null;
      }
    }
  }

  private async verifyPeer(frame: Bytes): Promise<Peer> {
    const { way } = this;
    try {
      return await verifyIdentity(way.trust, frame, Date.now());
    } catch (e) {
      if (!way.fetchRoots || !(e instanceof Failure) || e.code !== 'untrusted') throw e;
      way.trust = { ...way.trust, roots: await way.fetchRoots() };
      return verifyIdentity(way.trust, frame, Date.now());
    }
  }

  private async handshake(): Promise<Line> {
    const { url, protocol, greet, id, connect = (u, p) => new WebSocket(u, p) } = this.way;
    const socket = connect(url, protocol);
    try {
      const frames = new Frames(socket);
      await within(Date.now() + patienceMs, frames.opened());
      if (!this.peer || Date.now() >= this.peer.until) {
        frames.send(new Uint8Array([kind.identify]));
        this.peer = await this.verifyPeer(await frames.expect(kind.identity));
      }
      const { suite, kem } = await bestSuite(this.peer);
      const opening = await open(this.peer, suite, kem);
      frames.send(opening.frame);
      const line = new Line(frames, await opening.finish(await frames.expect(kind.accept)), id);
      await greet?.(line);
      return line;
    } catch (e) {
      socket.close();
      throw e;
    }
  }
}

/** Returns a service's identity frame, unverified. */
export async function fetchIdentityFrame(url: string, protocol: string, connect: Way['connect'] = (u, p) => new WebSocket(u, p)): Promise<Bytes> {
  const frames = new Frames(connect(url, protocol));
  try {
    return await within(Date.now() + patienceMs, frames.opened().then(() => {
      frames.send(new Uint8Array([kind.identify]));
      return frames.expect(kind.identity);
    }));
  } finally {
    frames.close();
  }
}

async function within<T>(end: number, work: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Failure('network', 'request timed out', 0, 'timed-out')), Math.max(0, end - Date.now()));
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
