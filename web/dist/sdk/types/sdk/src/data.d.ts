import type { DataMessage } from './datachannels.js';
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
/**
 * Exchanges signed, end-to-end encrypted data with the participants who joined with the option `data`.
 * The room's encryption policy must not be `off`.
 */
export declare class DataExchange {
    private readonly channels;
    private readonly listeners;
    private readonly requestHandlers;
    private readonly streamHandlers;
    private readonly pending;
    private readonly streams;
    /** The number of received messages that were undecryptable, invalid or beyond a limit. */
    get dropped(): number;
    /**
     * Sends up to 60 000 bytes, and resolves when they are queued. It waits up to 15 seconds for a
     * reconnection, backpressure or a new recipient's keys. A failover and a rejoin lose the messages
     * in flight.
     */
    send(topic: string, payload: string | Uint8Array, { to, lossy, ...unknown }?: SendOptions): Promise<void>;
    /**
     * Resolves when every connected receiver has the reliable messages sent so far, and rejects with
     * `interrupted` if some may have been lost. It waits only 3 seconds for a receiver that does not
     * respond, whose messages then stay queued on the server.
     */
    flush(): Promise<void>;
    /** Listens to the messages of a topic. Returns a function that removes the listener. */
    on(topic: string, listener: (message: DataMessage) => void): () => void;
    /**
     * Calls a participant's handler, and resolves to its answer. Each text has up to 59 000 bytes. Rejects
     * with `not_found` if there is no handler, and with `timeout`.
     */
    request(to: string, topic: string, text?: string, { timeoutMs }?: RequestOptions): Promise<string>;
    /** Sets the handler of a topic's requests. Returns a function that removes it. */
    onRequest(topic: string, handler: RequestHandler): () => void;
    /** Sends a file, or a stream of bytes or text, of any length. Resolves when its end is queued. */
    sendStream(topic: string, source: Blob | ReadableStream<Uint8Array | string>, { to, ...unknown }?: Pick<SendOptions, 'to'>): Promise<void>;
    /** Sets the handler of a topic's streams. Returns a function that removes it. */
    onStream(topic: string, handler: (stream: IncomingStream) => void): () => void;
    private dispatch;
    private answerRequest;
}
