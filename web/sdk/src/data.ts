// Messages by topic, and the requests and streams that are built on them.

import { Reader, bytes16, concat, hex, integer, utf8 } from '../../src/lib/account/bytes';
import type { Bytes } from '../../src/lib/account/bytes';
import { Failure } from '../../src/lib/api';
import type { DataChannels, DataMessage } from './datachannels';
import { maxPayloadBytes, maxTopicBytes } from './datacipher';
import { StreamReceiver, chunkBytes, splitStream } from './datastreams';

/** The options of {@link DataExchange.send}. */
export interface SendOptions {
  /** The only participant to whom the server forwards the message. Default: everyone. */
  to?: string;
  /** Does not retransmit the message. Default: false. */
  lossy?: boolean;
}

/** The options of {@link DataExchange.request}. */
export interface RequestOptions {
  /** Default: 15 000. */
  timeoutMs?: number;
}

/** Answers a request of `from`. If it throws, the caller gets only the code `internal`. */
export type RequestHandler = (text: string, from: string) => string | Promise<string>;

/** A stream from another participant. */
export interface IncomingStream {
  readonly from: string;
  /** The name of a `File`, as the sender states it; otherwise ''. */
  readonly name: string;
  /** Fails with the code `interrupted` if it is incomplete. */
  readonly body: ReadableStream<Uint8Array<ArrayBuffer>>;
}

const idBytes = 8;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const createId = () => crypto.getRandomValues(new Uint8Array(idBytes));

function encodeTopic(topic: string): Bytes {
  const bytes = utf8(topic);
  if (bytes.length === 0 || bytes.length > maxTopicBytes || topic.startsWith('sotto.')) {
    throw new Failure('bad_request', `a topic has 1 to ${maxTopicBytes} bytes, and does not start with "sotto."`);
  }
  return bytes16(bytes);
}

function encodePayload(payload: string | Uint8Array, limit: number): Bytes {
  if (typeof payload !== 'string' && !(payload instanceof Uint8Array)) throw new TypeError('the payload must be a string or a Uint8Array');
  const bytes = typeof payload === 'string' ? utf8(payload) : new Uint8Array(payload);
  if (bytes.length > limit) throw new Failure('too_large', `the payload exceeds ${limit} bytes`);
  return bytes;
}

// A misspelled `to` would otherwise address everyone.
function validateRecipient(to: string, unknownOptions: object): void {
  const [unknown] = Object.keys(unknownOptions);
  if (unknown) throw new TypeError(`unknown option ${unknown}`);
  if (typeof to !== 'string') throw new TypeError('option to: want one participant ID');
}

function register<T>(handlers: Map<string, T>, topic: string, handler: T): () => void {
  handlers.set(topic, handler);
  return () => {
    if (handlers.get(topic) === handler) handlers.delete(topic);
  };
}

/**
 * Exchanges signed, end-to-end encrypted data with the participants who joined with the option `data`.
 * The room's encryption policy must not be `off`.
 */
export class DataExchange {
  private readonly channels: Pick<DataChannels, 'send' | 'flush' | 'deliver' | 'endSender' | 'dropped' | 'interruptions'>;
  private readonly listeners = new Set<{ topic: string; listener: (message: DataMessage) => void }>();
  private readonly requestHandlers = new Map<string, RequestHandler>();
  private readonly streamHandlers = new Map<string, (stream: IncomingStream) => void>();
  private readonly pending = new Map<string, (code: string, text: string) => void>(); // by recipient and ID
  private readonly streams = new StreamReceiver();

  /** @internal */
  constructor(channels: DataExchange['channels']) {
    this.channels = channels;
    channels.endSender = (sender) => this.streams.endSender(sender);
    channels.deliver = (message) => {
      try {
        this.dispatch(message);
      } catch {
        channels.dropped++; // any member can send a malformed request or stream
      }
    };
  }

  /** The number of received messages that were undecryptable, invalid or beyond a limit. */
  get dropped(): number { return this.channels.dropped; }

  /**
   * Sends up to 60 000 bytes, and resolves when they are queued. It waits up to 15 seconds for a
   * reconnection, backpressure or a new recipient's keys. A failover and a rejoin lose the messages
   * in flight.
   */
  async send(topic: string, payload: string | Uint8Array, { to = '', lossy = false, ...unknown }: SendOptions = {}): Promise<void> {
    validateRecipient(to, unknown);
    encodeTopic(topic);
    await this.channels.send({ topic, to, payload: encodePayload(payload, maxPayloadBytes) }, lossy);
  }

  /**
   * Resolves when every connected receiver has the reliable messages sent so far, and rejects with
   * `interrupted` if some may have been lost. It waits only 3 seconds for a receiver that does not
   * respond, whose messages then stay queued on the server.
   */
  flush(): Promise<void> {
    return this.channels.flush();
  }

  /** Listens to the messages of a topic. Returns a function that removes the listener. */
  on(topic: string, listener: (message: DataMessage) => void): () => void {
    const entry = { topic, listener };
    this.listeners.add(entry);
    return () => void this.listeners.delete(entry);
  }

  /**
   * Calls a participant's handler, and resolves to its answer. Each text has up to 59 000 bytes. Rejects
   * with `not_found` if there is no handler, and with `timeout`.
   */
  async request(to: string, topic: string, text = '', { timeoutMs = 15_000 }: RequestOptions = {}): Promise<string> {
    if (!to) throw new Failure('bad_request', 'a request needs a recipient');
    const id = createId();
    const payload = concat(id, encodeTopic(topic), encodePayload(text, chunkBytes));
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      return await new Promise((resolve, reject) => {
        timer = setTimeout(() => reject(new Failure('timeout', `no answer to ${topic}`)), timeoutMs);
        this.pending.set(to + hex(id), (code, answer) => {
          if (code === 'not_found') reject(new Failure(code, `the recipient has no handler for ${topic}`));
          else if (code) reject(new Failure('internal', `the recipient's handler for ${topic} failed`));
          else resolve(answer);
        });
        this.channels.send({ topic: 'sotto.request', to, payload }).catch(reject);
      });
    } finally {
      clearTimeout(timer);
      this.pending.delete(to + hex(id));
    }
  }

  /** Sets the handler of a topic's requests. Returns a function that removes it. */
  onRequest(topic: string, handler: RequestHandler): () => void {
    return register(this.requestHandlers, topic, handler);
  }

  /** Sends a file, or a stream of bytes or text, of any length. Resolves when its end is queued. */
  async sendStream(topic: string, source: Blob | ReadableStream<Uint8Array | string>, { to = '', ...unknown }: Pick<SendOptions, 'to'> = {}): Promise<void> {
    validateRecipient(to, unknown);
    const id = createId();
    const sendPart = (part: string, ...fields: Bytes[]) => this.channels.send({ topic: `sotto.${part}`, to, payload: concat(id, ...fields) });
    await sendPart('stream', encodeTopic(topic), encodePayload(source instanceof File ? source.name : '', chunkBytes));
    const { interruptions } = this.channels;
    let index = 0;
    try {
      for await (const chunk of splitStream(source instanceof Blob ? source.stream() : source)) {
        await sendPart('chunk', integer(index++, 4), chunk);
        if (this.channels.interruptions !== interruptions) break;
      }
      if (this.channels.interruptions !== interruptions) throw new Failure('interrupted', 'a failover or a rejoin interrupted the stream');
    } catch (e) {
      sendPart('chunk', integer(index + 1, 4)).catch(() => undefined); // the gap fails the receivers' streams
      throw e;
    }
    await sendPart('chunk', integer(index, 4));
  }

  /** Sets the handler of a topic's streams. Returns a function that removes it. */
  onStream(topic: string, handler: (stream: IncomingStream) => void): () => void {
    return register(this.streamHandlers, topic, handler);
  }

  private dispatch(message: DataMessage): void {
    const { topic, from, payload } = message;
    if (!topic.startsWith('sotto.')) {
      for (const entry of this.listeners) if (entry.topic === topic) queueMicrotask(() => entry.listener(message));
      return;
    }
    const reader = new Reader(payload);
    const id = reader.take(idBytes);
    if (topic === 'sotto.chunk') return this.streams.append(from, hex(id), reader.integer(4), reader.take(reader.left));
    const [head, text] = [decoder.decode(reader.bytes16()), decoder.decode(reader.take(reader.left))];
    if (topic === 'sotto.response') this.pending.get(from + hex(id))?.(head, text);
    if (topic === 'sotto.request') void this.answerRequest(from, id, head, text);
    const handler = topic === 'sotto.stream' && this.streamHandlers.get(head);
    if (!handler) return;
    const body = this.streams.open(from, hex(id));
    queueMicrotask(() => handler({ from, name: text, body }));
  }

  private async answerRequest(from: string, id: Bytes, topic: string, text: string): Promise<void> {
    const handler = this.requestHandlers.get(topic);
    let code = handler ? '' : 'not_found';
    let answer = new Uint8Array();
    try {
      answer = encodePayload(await handler?.(text, from) ?? '', chunkBytes);
    } catch (e) {
      code = 'internal';
      reportError(e);
    }
    // If this fails, the caller times out.
    await this.channels.send({ topic: 'sotto.response', to: from, payload: concat(id, bytes16(utf8(code)), answer) }).catch(() => undefined);
  }
}
