// The worker that blurs: frames in, frames out, by streams or one by one.

import { Composer } from './composer';
import { Pace } from './pace';
import { Segmenter } from './segmenter';

export type Asked = { from: ReadableStream<VideoFrame>; to: WritableStream<VideoFrame> } | { picture: ImageBitmap } | { background: ImageBitmap };
/** What it says: that the first picture is there, that there will be none, that it does not keep up; or a picture. */
export type Said = 'begun' | 'failed' | 'slow' | ImageBitmap;

const leastMs = 33; // between pictures that it asks for itself
const say = (said: Said, give: Transferable[] = []) => postMessage(said, { transfer: give });
const ready = Segmenter.load().then((segmenter) => new Composer(segmenter));
const pace = new Pace();
let begun = false;
let background: ImageBitmap | undefined;

async function compose(frame: VideoFrame | ImageBitmap, width: number, height: number): Promise<OffscreenCanvas> {
  const composer = await ready;
  const before = performance.now();
  const canvas = composer.compose(frame, width, height, background);
  if (pace.took(performance.now() - before)) say('slow');
  return canvas;
}

function first(): void {
  if (!begun) say('begun');
  begun = true;
}

async function stream(from: ReadableStream<VideoFrame>, to: WritableStream<VideoFrame>): Promise<void> {
  const [reader, writer] = [from.getReader(), to.getWriter()];
  for (;;) {
    const { value: frame, done } = await reader.read();
    if (done) return writer.close();
    try {
      const canvas = await compose(frame, frame.displayWidth, frame.displayHeight);
      await writer.write(new VideoFrame(canvas, { timestamp: frame.timestamp }));
    } finally {
      frame.close(); // the camera has a few only
    }
    first();
  }
}

async function single(picture: ImageBitmap): Promise<void> {
  const canvas = await compose(picture, picture.width, picture.height);
  picture.close();
  const out = canvas.transferToImageBitmap();
  first();
  setTimeout(() => say(out, [out]), leastMs);
}

onmessage = ({ data }: MessageEvent<Asked>) => {
  if ('background' in data) {
    background = data.background;
    return;
  }
  const work = 'picture' in data ? single(data.picture) : stream(data.from, data.to);
  work.catch(() => say('failed'));
};
