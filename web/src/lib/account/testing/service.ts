// A service of the customer's, as far as the channel goes: what the tests of its
// clients speak to. It answers by a function, over sockets that are none.

import { bytes16, concat, integer, Reader, sha256, utf8 } from '../bytes';
import type { Bytes } from '../bytes';
import { derive, kind, pad } from '../channel';
import type { Service } from '../channel';
import { aes256gcm, exportOnly, setupRecipient, setupSender } from '../hpke';
import { p256 } from '../kem';
import type { Recipient } from '../kem';
import type { Answer, Socket } from '../line';
import { der } from './certificates';

const { subtle } = crypto;
const zero = integer(0, 1);

export type Respond = (text: Record<string, never>, session: { binding: Bytes }) => Answer | null | Promise<Answer | null>;

export class FakeService {
  /** For each connection: what it was asked for. */
  readonly connections: string[] = [];
  /** Frames as a relay sees them; may change them, or swallow them by returning null. */
  relay: (frame: Bytes, toService: boolean) => Bytes | null = (frame) => frame;
  private readonly service: Service;
  private readonly respond: Respond;
  private own: Promise<{ key: Recipient; statement: Bytes; frame: Bytes }>;
  private readonly sockets = new Set<FakeSocket>();

  constructor(service: Service, respond: Respond) {
    this.service = service;
    this.respond = respond;
    this.own = this.identity();
  }

  /** Has new static keys from now on. */
  renew(): void {
    this.own = this.identity();
  }

  /** Cuts all lines. */
  cut(): void {
    for (const socket of this.sockets) socket.close();
  }

  readonly connect = (url: string, protocol: string): Socket => {
    this.connections.push(`${url} ${protocol}`);
    const socket = new FakeSocket((frames) => this.serve(frames, socket));
    this.sockets.add(socket);
    return socket;
  };

  private async identity() {
    const key = await p256.generate();
    const domain = utf8('example.org');
    const from = Math.floor(Date.now() / 1000) - 60;
    const statement = concat(integer(1, 1), integer(domain.length - 1, 1), domain, integer(from, 8), integer(from + 86_400, 8),
      integer(1, 1), integer(2, 2), bytes16(key.publicKey));
    const signer = await subtle.importKey('pkcs8', der('directKey'), { name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign']);
    const raw = new Uint8Array(await subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, signer, concat(utf8(`sotto ${this.service} 1 identity`), zero, statement)));
    const frame = concat(integer(kind.identity, 1), bytes16(statement), integer(1, 1), bytes16(der('direct')), bytes16(asDer(raw)));
    return { key, statement, frame };
  }

  private async serve(frames: AsyncGenerator<Bytes>, socket: FakeSocket): Promise<void> {
    const send = (frame: Bytes) => {
      const passed = this.relay(frame, false);
      if (passed) socket.deliver(passed);
    };
    let session: Awaited<ReturnType<typeof this.accept>> | null = null;
    for await (const sent of frames) {
      const frame = this.relay(sent, true);
      if (frame?.[0] === kind.identify) send((await this.own).frame);
      else if (frame?.[0] === kind.open) {
        session = await this.accept(frame);
        send(session?.answer ?? concat(integer(kind.reset, 1), new Uint8Array(16), integer(2, 1)));
      } else if (frame && session) {
        const text = await session.open(frame);
        if (!text) return send(concat(integer(kind.reset, 1), session.id, integer(4, 1)));
        const answer = await this.respond(JSON.parse(text) as Record<string, never>, session);
        if (answer) send(await session.seal(pad(JSON.stringify(answer))));
      }
    }
  }

  // The other half of §3.2 to §3.5.
  private async accept(frame: Bytes) {
    const { key, statement } = await this.own;
    const label = (what: string) => utf8(`sotto ${this.service} 1 ${what}`);
    const r = new Reader(frame);
    const header = r.take(36);
    if (header.slice(4).join() !== (await sha256(statement)).join()) return null;
    const context = await setupRecipient(p256, aes256gcm, key, r.bytes16(), concat(label('open'), zero, header));
    const ephemeral = await context.open(r.bytes16());
    const id = crypto.getRandomValues(new Uint8Array(16));
    const { enc, context: fresh } = await setupSender(p256, exportOnly, ephemeral, concat(label('accept'), zero, await sha256(frame), id));
    const unconfirmed = concat(integer(kind.accept, 1), id, bytes16(enc));
    const keys = await derive(this.service, await context.export(`sotto ${this.service} 1 static`, 32),
      await fresh.export(`sotto ${this.service} 1 ephemeral`, 32), frame, unconfirmed);
    const counters = [0, 0];
    const parameters = (direction: 1 | 2, dataHeader: Bytes) => {
      const iv = (direction === 1 ? keys.toService : keys.toClient).iv.slice();
      dataHeader.slice(-8).forEach((b, i) => { iv[i + 4]! ^= b; });
      return { name: 'AES-GCM', iv, additionalData: concat(label('frame'), zero, integer(direction, 1), dataHeader) };
    };
    const headerOf = (direction: 1 | 2) => concat(integer(kind.data, 1), id, integer(counters[direction - 1]!++, 8));
    return {
      id, binding: keys.binding, answer: concat(unconfirmed, keys.confirm),
      open: async (data: Bytes) => {
        const expected = headerOf(1);
        if (data.slice(0, 25).join() !== expected.join()) return null;
        const text = await subtle.decrypt(parameters(1, expected), keys.toService.key, data.slice(25)).catch(() => null);
        return text && new TextDecoder().decode(text);
      },
      seal: async (text: Bytes) => {
        const own = headerOf(2);
        return concat(own, new Uint8Array(await subtle.encrypt(parameters(2, own), keys.toClient.key, text)));
      },
    };
  }
}

/** A signature of ECDSA in DER, as certificates' keys sign. */
function asDer(raw: Bytes): Bytes {
  const number = (digits: Bytes) => {
    const first = digits.findIndex((b) => b !== 0);
    const short = digits.slice(first);
    const signed = short[0]! >= 0x80 ? concat(integer(0, 1), short) : short;
    return concat(new Uint8Array([2, signed.length]), signed);
  };
  const both = concat(number(raw.slice(0, 32)), number(raw.slice(32)));
  return concat(new Uint8Array([0x30, both.length]), both);
}

class FakeSocket implements Socket {
  binaryType: BinaryType = 'blob';
  onopen: Socket['onopen'] = null;
  onmessage: Socket['onmessage'] = null;
  onclose: Socket['onclose'] = null;
  private readonly queue: Bytes[] = [];
  private wake = () => {};
  private closed = false;

  constructor(serve: (frames: AsyncGenerator<Bytes>) => Promise<void>) {
    queueMicrotask(() => {
      this.onopen?.call(this as unknown as WebSocket, new Event('open'));
      void serve(this.frames()).finally(() => this.close());
    });
  }

  send(data: Parameters<WebSocket['send']>[0]): void {
    this.queue.push(new Uint8Array(data as Bytes));
    this.wake();
  }

  deliver(frame: Bytes): void {
    if (!this.closed) this.onmessage?.call(this as unknown as WebSocket, new MessageEvent('message', { data: frame.slice().buffer }));
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.wake();
    queueMicrotask(() => this.onclose?.call(this as unknown as WebSocket, new Event('close') as CloseEvent));
  }

  private async *frames(): AsyncGenerator<Bytes> {
    while (!this.closed) {
      const next = this.queue.shift();
      if (next) yield next;
      else await new Promise<void>((resolve) => { this.wake = resolve; });
    }
  }
}
