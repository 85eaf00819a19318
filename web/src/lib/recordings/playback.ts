// Feeds the decrypted segments around the playback position to a video element, with Media Source
// Extensions.

import { Failure } from '../api';
import { combineSignals } from '../signals';
import type { EncryptedVideo } from './video';

const mediaType = 'video/mp4; codecs="avc1.64001f, mp4a.40.2"';
const aheadSeconds = 30;
const behindSeconds = 60;
const batchBytes = 1 << 20;
/** A fragment's first frame is presented a little after its decode time. */
const reorderSeconds = 0.25;

/** Safari on the iPhone has only ManagedMediaSource. */
const Source = (globalThis as { MediaSource?: typeof MediaSource }).MediaSource ?? (globalThis as { ManagedMediaSource?: typeof MediaSource }).ManagedMediaSource;

/** Resolves at the first of the events, or when the signal aborts. */
function waitFor(target: EventTarget, events: readonly string[], signal: AbortSignal): Promise<void> {
  const done = new AbortController();
  return new Promise<void>((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { signal: done.signal });
    for (const event of events) target.addEventListener(event, () => resolve(), { signal: done.signal });
  }).finally(() => done.abort());
}

/** Plays from a position until the signal aborts. It rejects if a segment cannot be fetched, authenticated or decoded. */
export async function playVideo(element: HTMLVideoElement, video: EncryptedVideo, position: number, signal: AbortSignal): Promise<void> {
  if (!Source?.isTypeSupported(mediaType)) throw new Failure('recording_unsupported');
  const source = new Source();
  const url = URL.createObjectURL(source);
  element.disableRemotePlayback = true;
  element.src = url;
  try {
    await waitFor(source, ['sourceopen'], signal);
    if (signal.aborted) return;
    source.duration = video.duration;
    await new Feeder(element, video, source, signal).run(position);
  } catch (e) {
    if (!signal.aborted) throw e instanceof Failure ? e : new Failure('recording_unsupported', String(e));
  } finally {
    URL.revokeObjectURL(url);
  }
}

class Feeder {
  private readonly element: HTMLVideoElement;
  private readonly video: EncryptedVideo;
  private readonly source: MediaSource;
  private readonly buffer: SourceBuffer;
  private readonly signal: AbortSignal;
  /** The end of the segments that have media. */
  private readonly limit: number;
  /** The segments in [first, next) are buffered. */
  private first = 1;
  private next = 1;
  /** Aborts when the user seeks to a position outside them. */
  private window = new AbortController();
  /** Whether media behind the position has been removed since the last stall. */
  private trimmed = false;

  constructor(element: HTMLVideoElement, video: EncryptedVideo, source: MediaSource, signal: AbortSignal) {
    this.element = element;
    this.video = video;
    this.source = source;
    this.buffer = source.addSourceBuffer(mediaType);
    this.signal = signal;
    this.limit = video.segments.findLastIndex((s) => s.start < video.duration) + 1;
  }

  async run(position: number): Promise<void> {
    const { element, signal } = this;
    for await (const segment of this.video.read(0, 1, signal)) await this.change(() => this.buffer.appendBuffer(segment));
    if (position > 0) element.currentTime = position;
    element.addEventListener('seeking', () => { if (!this.covers(element.currentTime)) this.window.abort(); }, { signal });
    element.addEventListener('waiting', () => this.recoverFromStall(), { signal });
    while (!signal.aborted) {
      this.window = new AbortController();
      const current = combineSignals([signal, this.window.signal]);
      this.first = this.next = this.findSegment(element.currentTime - reorderSeconds);
      if (this.buffer.buffered.length > 0) await this.change(() => this.buffer.remove(0, Infinity));
      await this.feed(current).catch((e: unknown) => { if (!current.aborted) throw e; });
    }
  }

  private findSegment(time: number): number {
    return Math.max(1, Math.min(this.limit - 1, this.video.segments.findLastIndex((s) => s.start <= time)));
  }

  private covers(time: number): boolean {
    const { buffered } = this.buffer;
    const evicted = this.next > this.first && this.first > 1 && (buffered.length === 0 || buffered.start(0) > time); // also by the browser
    const position = this.findSegment(time - reorderSeconds);
    return !evicted && position >= this.first && position <= this.next;
  }

  /**
   * Firefox lets a slow video decoder fall behind the position without limit, and then waits forever
   * for frames that have been removed. A seek moves the decoder to the position.
   */
  private recoverFromStall(): void {
    const { element } = this;
    if (!this.trimmed || element.readyState >= element.HAVE_FUTURE_DATA) return;
    this.trimmed = false;
    const position = element.currentTime;
    if (!element.seeking) element.currentTime = position;
  }

  /** Keeps the buffer filled from this.next on, until the signal aborts. */
  private async feed(signal: AbortSignal): Promise<void> {
    const { element, video: { segments } } = this;
    while (!signal.aborted) {
      if (element.error) throw new Failure('recording_unsupported', element.error.message);
      if (this.next === this.limit && this.source.readyState === 'open') this.source.endOfStream();
      if (this.next === this.limit || segments[this.next]!.start > element.currentTime + aheadSeconds) {
        await waitFor(element, ['timeupdate', 'seeking', 'error'], signal);
        continue;
      }
      if (segments[this.first]!.start < element.currentTime - 2 * behindSeconds) {
        const kept = this.findSegment(element.currentTime - behindSeconds);
        if (kept > this.first) await this.change(() => this.buffer.remove(0, segments[kept]!.start));
        this.first = kept;
        this.trimmed = true;
        this.recoverFromStall();
      }
      // The first request is short, so that the video starts sooner.
      const ahead = Math.min(this.limit, this.findSegment(element.currentTime + 2 * aheadSeconds) + 1);
      const end = this.video.measureBatch(this.next, ahead, this.next === this.first ? 0 : batchBytes);
      for await (const segment of this.video.read(this.next, end, signal)) {
        if (signal.aborted) return;
        await this.change(() => this.buffer.appendBuffer(segment));
        this.next++;
      }
    }
  }

  private async change(start: () => void): Promise<void> {
    start();
    await waitFor(this.buffer, ['updateend'], this.signal);
  }
}
