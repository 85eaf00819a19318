import { expect, onTestFinished, test, vi } from 'vitest';
import type { EncryptedVideo } from './video';

const settle = () => new Promise((resolve) => setTimeout(resolve));

class FakeBuffer extends EventTarget {
  buffered = { length: 0 };
  appendBuffer = () => queueMicrotask(() => this.dispatchEvent(new Event('updateend')));
  remove = this.appendBuffer;
}

class FakeSource extends EventTarget {
  static isTypeSupported = () => true;
  addSourceBuffer = () => new FakeBuffer();
}

class FakeElement extends EventTarget {
  readonly HAVE_FUTURE_DATA = 3;
  readonly seeks: number[] = [];
  readyState = 4;
  position = 0;

  get currentTime() { return this.position; }
  set currentTime(time: number) { this.seeks.push(time); }

  async advance(position: number, state: 'playing' | 'waiting') {
    this.position = position;
    this.readyState = state === 'playing' ? 4 : 2;
    for (const type of ['timeupdate', state]) this.dispatchEvent(new Event(type));
    await settle();
  }
}

async function startPlayback() {
  vi.stubGlobal('MediaSource', FakeSource);
  const { playVideo } = await import('./playback');
  vi.spyOn(URL, 'createObjectURL').mockImplementation((source) => {
    queueMicrotask(() => (source as EventTarget).dispatchEvent(new Event('sourceopen')));
    return 'blob:video';
  });
  const video = {
    duration: 600,
    segments: Array.from({ length: 61 }, (_, i) => ({ start: 10 * Math.max(0, i - 1) })),
    measureBatch: (first: number) => first + 1,
    read: () => [new Uint8Array()],
  };
  const [element, controller] = [new FakeElement(), new AbortController()];
  const playback = playVideo(element as unknown as HTMLVideoElement, video as unknown as EncryptedVideo, 0, controller.signal);
  onTestFinished(() => {
    controller.abort();
    vi.restoreAllMocks();
    vi.unstubAllGlobals();
    return playback;
  });
  await settle();
  return element;
}

test('only the first stall after a removal causes a seek', async () => {
  const element = await startPlayback();
  await element.advance(100, 'waiting');
  await element.advance(125, 'playing');
  await element.advance(126, 'waiting');
  await element.advance(127, 'waiting');
  expect(element.seeks).toEqual([126]);
});

test('a removal during a stall causes a seek', async () => {
  const element = await startPlayback();
  await element.advance(100, 'playing');
  await element.advance(125, 'waiting');
  expect(element.seeks).toEqual([125]);
});
