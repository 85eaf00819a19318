// The background of a picture, blurred as if the person were not there: colours of
// the person would shine around them like a halo. Pure.

/** The result has so many times fewer columns and rows: there is nothing fine in it. */
export const reduced = 2;

const reach = 4; // of one pass to each side, in pixels of the result
const passes = 2;
const least = 0.01; // weight of the person: where there is nothing else, something has to be there

/** person: how much of each pixel belongs to one, 0 to 1. */
export function behind(rgba: Uint8ClampedArray, person: Float32Array, width: number, height: number): Uint8ClampedArray<ArrayBuffer> {
  const [w, h] = [width / reduced, height / reduced];
  // Colours times their weight, and the weight: what is divided in the end holds the background alone.
  const weighed = new Float32Array(w * h * 4);
  for (let y = 0; y < h; y++) {
    for (let x = 0; x < w; x++) {
      const from = y * reduced * width + x * reduced;
      const weight = 1 - person[from]! + least;
      const to = (y * w + x) * 4;
      for (let c = 0; c < 3; c++) weighed[to + c] = rgba[from * 4 + c]! * weight;
      weighed[to + 3] = weight;
    }
  }
  const other = new Float32Array(weighed.length);
  for (let i = 0; i < passes; i++) {
    smear(weighed, other, { lines: h, apart: w * 4, length: w, step: 4 });
    smear(other, weighed, { lines: w, apart: 4, length: h, step: w * 4 });
  }
  const out = new Uint8ClampedArray(weighed.length);
  for (let i = 0; i < out.length; i += 4) {
    for (let c = 0; c < 3; c++) out[i + c] = weighed[i + c]! / weighed[i + 3]!;
    out[i + 3] = 255;
  }
  return out;
}

interface Lines { lines: number; apart: number; length: number; step: number }

// One pass of a box blur along rows or columns. What lies beyond an end counts as the end.
function smear(from: Float32Array, to: Float32Array, { lines, apart, length, step }: Lines): void {
  for (let line = 0; line < lines; line++) {
    for (let channel = 0; channel < 4; channel++) {
      const start = line * apart + channel;
      const at = (i: number) => from[start + Math.min(Math.max(i, 0), length - 1) * step]!;
      let sum = 0;
      for (let i = -reach; i <= reach; i++) sum += at(i);
      for (let i = 0; i < length; i++) {
        to[start + i * step] = sum / (2 * reach + 1);
        sum += at(i + reach + 1) - at(i - reach);
      }
    }
  }
}
