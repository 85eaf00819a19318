// The page's side of frame encryption: starts the frame worker and attaches it to senders and
// receivers as an RTCRtpScriptTransform.

import type { Source } from '../wire';
import { isSameOrigin } from './frames';
import type { EpochKeys, FrameCrypto, FrameHooks, Origin, SendMode, VideoOwner } from './frames';
import { waitForPlayout } from './playout';
import type { Command, TransformOptions, VideoStart, WorkerEvent } from './sframe/messages';
// An asset in the page; vite.sdk.config.ts inlines it in the SDK.
import FrameWorker from './sframe/worker?worker';

const SELF_TEST_TIMEOUT_MS = 10_000;
/** How many seconds the worker may owe one answer. Ticks are counted, so a stall of the page does not use them up. */
export const MAX_SILENT_SECONDS = 20;

interface VideoSlot {
  readonly binding: number;
  readonly owner: VideoOwner;
  origin: Origin | null;
}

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
 * Reports false if this browser lacks encoded transforms or fails a known-answer test in a worker, or if
 * the page's policy forbids the SDK's worker. A worker that is late or dies is no such failure: it must
 * not cost a meeting its encryption.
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
    // A plain Event means that the script did not load. For the SDK's inlined one, only a policy can cause that.
    worker.onerror = (event: Event) => resolve(!import.meta.env['SDK'] || event instanceof ErrorEvent);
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
  private readonly receivers = new Map<string, RTCRtpReceiver>(); // by mid
  private readonly videoSlots = new Map<string, VideoSlot>(); // by mid
  private readonly pending: (() => void)[] = []; // one for each `done` that the worker owes
  private readonly attaching: (() => void)[] = []; // one for each `attached` that it owes
  private readonly watchdog = setInterval(() => this.checkWorker(), 1000);
  private allAttached: Promise<void> | undefined;
  private plaintextPlayed: Promise<unknown> | undefined;
  private oldestOwed: (() => void) | undefined;
  private silentSeconds = 0;
  private bindings = 0;
  private acceptsPlaintext = false;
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
    if (this.receivers.get(mid) === receiver) return;
    this.attachTransform(receiver, { mid });
    this.receivers.set(mid, receiver);
  }

  /**
   * WebKit passes frames untouched until a transform has started, and starts it in three tasks: the
   * worker's `rtctransform` event, one in the page, and one more in the worker. The first round trip
   * after the event ends behind the second task, and the next one behind the third.
   */
  async confirmTransforms(): Promise<void> {
    await this.allAttached;
    await this.sendCommand({ type: 'ping' });
    await this.sendCommand({ type: 'ping' });
    if (this.closed) throw new Error('confirm transforms: the frame worker has ended');
  }

  setVideoOwners(owners: ReadonlyMap<string, VideoOwner>): void {
    for (const mid of new Set([...this.videoSlots.keys(), ...owners.keys()])) {
      const [before, owner] = [this.videoSlots.get(mid)?.owner ?? null, owners.get(mid) ?? null];
      if (before === 'any' || owner === 'any' ? before !== owner : (before || owner) && !isSameOrigin(before, owner)) this.bindSlot(mid, owner);
    }
  }

  findVideoOrigin(mid: string): Origin | null {
    return this.videoSlots.get(mid)?.origin ?? null;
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

  async acceptPlaintext(accept: boolean): Promise<void> {
    const applied = this.sendCommand({ type: 'acceptPlaintext', accept });
    // The last plaintext frame of a sender must not stay on the screen under a closed lock.
    if (this.acceptsPlaintext && !accept) for (const [mid, { owner }] of this.videoSlots) this.bindSlot(mid, owner);
    this.acceptsPlaintext = accept;
    await applied;
    if (!accept) await this.plaintextPlayed;
  }

  /** The transforms stay attached and pass no more frames. Pending and later promises resolve. */
  close(): void {
    this.closed = true;
    clearInterval(this.watchdog);
    this.worker.terminate();
    for (const resolve of [...this.pending.splice(0), ...this.attaching.splice(0)]) resolve();
  }

  private bindSlot(mid: string, owner: VideoOwner): void {
    const binding = ++this.bindings;
    this.hideVideo(mid, binding, owner);
    void this.sendCommand({ type: 'bindSlot', mid, binding, owner });
  }

  private hideVideo(mid: string, binding: number, owner: VideoOwner): VideoSlot {
    const [shown, slot] = [this.findVideoOrigin(mid), { binding, owner, origin: null }];
    this.videoSlots.set(mid, slot);
    if (shown) this.hooks.videoChanged?.(null);
    return slot;
  }

  private async showVideo(mid: string, { binding, origin, staleTimestamp }: VideoStart): Promise<void> {
    const bound = this.videoSlots.get(mid);
    if (bound?.binding !== binding) return;
    const slot = this.hideVideo(mid, binding, bound.owner);
    if (staleTimestamp !== undefined) await waitForPlayout(this.receivers.get(mid), staleTimestamp);
    if (this.closed || this.videoSlots.get(mid) !== slot) return;
    slot.origin = origin;
    this.hooks.videoChanged?.(origin);
  }

  /** Keeps the worker owing an answer, because one that hangs or is killed raises no event. */
  private checkWorker(): void {
    if (this.pending.length === 0) void this.sendCommand({ type: 'ping' });
    const oldest = this.attaching[0] ?? this.pending[0];
    this.silentSeconds = oldest === this.oldestOwed ? this.silentSeconds + 1 : 0;
    this.oldestOwed = oldest;
    if (this.silentSeconds >= MAX_SILENT_SECONDS) this.fail('the frame worker does not answer');
  }

  private attachTransform(target: RTCRtpSender | RTCRtpReceiver, options: TransformOptions): void {
    if (typeof RTCRtpScriptTransform === 'function') {
      target.transform = new RTCRtpScriptTransform(this.worker, options);
    } else {
      // Chromium before 141 has only this predecessor.
      const { readable, writable } = (target as unknown as { createEncodedStreams(): ReadableWritablePair }).createEncodedStreams();
      void this.sendCommand({ type: 'attachStreams', options, readable, writable }, [readable, writable]);
    }
    if (!this.closed) this.allAttached = new Promise((resolve) => this.attaching.push(resolve));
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
    else if (event.type === 'attached') this.attaching.shift()?.();
    else if (event.type === 'videoStarted') void this.showVideo(event.mid, event);
    else if (event.type === 'plaintextEnded') this.plaintextPlayed = Promise.all([this.plaintextPlayed, waitForPlayout(this.receivers.get(event.mid), event.rtpTimestamp - 1)]);
    else if (event.type === 'report') this.hooks.report(event.slots);
    else if (event.type === 'unencryptable') this.hooks.unencryptable?.(event.source);
    else if (event.type === 'failed') this.fail(event.reason);
    // The worker repeats the request until it sees a key frame.
    else if (event.type === 'keyFrameNeeded') generateKeyFrame(this.senders[event.sender]!).catch(() => undefined);
  }

  private fail(reason: string): void {
    if (this.closed) return;
    this.closed = true;
    try {
      this.hooks.failed(reason); // first, so that no peer connection outlives the worker
    } finally {
      this.close();
    }
  }
}

/** Chromium's transformer lacks generateKeyFrame; its setParameters has an option instead. */
async function generateKeyFrame(sender: RTCRtpSender): Promise<void> {
  const parameters = sender.getParameters();
  await sender.setParameters(parameters, { encodingOptions: parameters.encodings.map(() => ({ keyFrame: true })) });
}
