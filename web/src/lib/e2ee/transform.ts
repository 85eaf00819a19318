// The page's side of frame encryption: starts the frame worker and attaches it to senders and
// receivers as an RTCRtpScriptTransform.

import type { Source } from '../wire';
import type { EpochKeys, FrameCrypto, FrameHooks, SendMode } from './frames';
import type { Command, TransformOptions, WorkerEvent } from './sframe/messages';
// An asset in the page; vite.sdk.config.ts inlines it in the SDK.
import FrameWorker from './sframe/worker?worker';

const SELF_TEST_TIMEOUT_MS = 10_000;

/**
 * Belongs in the configuration of every RTCPeerConnection whose frames are encrypted. Without it
 * Chromium bypasses a transform that is attached too late; with it no frame passes without one.
 */
export const frameCryptoConfiguration = { encodedInsertableStreams: true } as RTCConfiguration;

/**
 * Starts a frame worker. Its counters start at 0, so an epoch must never be given to two of them:
 * keep one for as long as the MLS leaf, also across peer connections.
 */
export function createFrameCrypto(hooks: FrameHooks): FrameCrypto {
  return new WorkerFrameCrypto(hooks);
}

/**
 * Reports false if this browser lacks encoded transforms or fails a known-answer test in a worker. A
 * late answer is no failure: a slow network or CPU must not cost a meeting its encryption.
 */
export async function frameCryptoWorks(): Promise<boolean> {
  if (typeof RTCRtpScriptTransform !== 'function' && !('createEncodedStreams' in (globalThis.RTCRtpSender?.prototype ?? {}))) return false;
  let worker: Worker;
  try {
    worker = new FrameWorker();
  } catch {
    return false;
  }
  let timer: ReturnType<typeof setTimeout> | undefined;
  const passed = await new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(true), SELF_TEST_TIMEOUT_MS);
    worker.onerror = () => resolve(false);
    worker.onmessage = ({ data }: MessageEvent<WorkerEvent>) => {
      if (data.type === 'selfTested') resolve(data.passed);
    };
    worker.postMessage({ type: 'selfTest' } satisfies Command);
  });
  clearTimeout(timer);
  worker.terminate();
  return passed;
}

class WorkerFrameCrypto implements FrameCrypto {
  private readonly hooks: FrameHooks;
  private readonly worker: Worker = new FrameWorker();
  private readonly senders: RTCRtpSender[] = []; // the index identifies a sender to the worker
  private readonly receivers = new WeakSet<RTCRtpReceiver>();
  private readonly pending: (() => void)[] = [];
  private closed = false;

  constructor(hooks: FrameHooks) {
    this.hooks = hooks;
    this.worker.onmessage = ({ data }: MessageEvent<WorkerEvent>) => this.handleEvent(data);
    this.worker.onerror = (event) => this.fail(event.message || 'the frame worker did not start');
  }

  attachSender(sender: RTCRtpSender, mid: string, source: Source): void {
    const index = this.senders.indexOf(sender);
    if (index >= 0) {
      void this.sendCommand({ type: 'setSource', sender: index, source });
      return;
    }
    this.attachTransform(sender, { mid, sender: this.senders.length, source });
    this.senders.push(sender);
  }

  attachReceiver(receiver: RTCRtpReceiver, mid: string): void {
    if (this.receivers.has(receiver)) return;
    this.attachTransform(receiver, { mid });
    this.receivers.add(receiver);
  }

  setAnswer(sdp: string): Promise<void> {
    return this.sendCommand({ type: 'setAnswer', sdp });
  }

  addEpoch({ epoch, baseKey, ownLeaf, senders }: EpochKeys): Promise<void> {
    const copy = new Uint8Array(baseKey); // transferred, because a cloned key could not be zeroized in transit
    baseKey.fill(0);
    if (this.closed) copy.fill(0);
    return this.sendCommand({ type: 'addEpoch', keys: { epoch, baseKey: copy, ownLeaf, senders } }, [copy.buffer]);
  }

  setSendMode(mode: SendMode): Promise<void> {
    return this.sendCommand({ type: 'setSendMode', mode });
  }

  acceptPlaintext(accept: boolean): Promise<void> {
    return this.sendCommand({ type: 'acceptPlaintext', accept });
  }

  /** The transforms stay attached and pass no more frames. Pending and later promises resolve. */
  close(): void {
    this.closed = true;
    this.worker.terminate();
    for (const resolve of this.pending.splice(0)) resolve();
  }

  private attachTransform(target: RTCRtpSender | RTCRtpReceiver, options: TransformOptions): void {
    if (typeof RTCRtpScriptTransform === 'function') {
      target.transform = new RTCRtpScriptTransform(this.worker, options);
      return;
    }
    // Chromium before 141 has only this predecessor.
    const { readable, writable } = (target as unknown as { createEncodedStreams(): ReadableWritablePair }).createEncodedStreams();
    void this.sendCommand({ type: 'attachStreams', options, readable, writable }, [readable, writable]);
  }

  private sendCommand(command: Command, transfer: Transferable[] = []): Promise<void> {
    if (this.closed) return Promise.resolve();
    return new Promise((resolve) => {
      this.worker.postMessage(command, transfer);
      this.pending.push(resolve);
    });
  }

  private handleEvent(event: WorkerEvent): void {
    if (this.closed) return;
    if (event.type === 'done') this.pending.shift()?.();
    else if (event.type === 'report') this.hooks.report(event.slots);
    else if (event.type === 'unencryptable') this.hooks.unencryptable?.(event.source);
    else if (event.type === 'failed') this.fail(event.reason);
    // The worker repeats the request until it sees a key frame.
    else if (event.type === 'keyFrameNeeded') generateKeyFrame(this.senders[event.sender]!).catch(() => undefined);
  }

  private fail(reason: string): void {
    if (this.closed) return;
    this.close();
    this.hooks.failed(reason);
  }
}

/** Chromium's transformer lacks generateKeyFrame; its setParameters has an option instead. */
async function generateKeyFrame(sender: RTCRtpSender): Promise<void> {
  const parameters = sender.getParameters();
  await sender.setParameters(parameters, { encodingOptions: parameters.encodings.map(() => ({ keyFrame: true })) });
}
