import { expect, test } from 'vitest';
import { behind, reduced } from './behind';
import { Pace } from './pace';

test('the background is blurred, and nothing of the person is in it', () => {
  const [width, height] = [64, 36];
  const rgba = new Uint8ClampedArray(width * height * 4).fill(255);
  const person = new Float32Array(width * height);
  for (let i = 0; i < width * height; i++) {
    const x = i % width;
    const here = x >= 24 && x < 40;
    person[i] = here ? 1 : 0;
    // Black and white stripes behind somebody in red.
    rgba.set(here ? [255, 0, 0] : Array<number>(3).fill((x >> 2) % 2 ? 255 : 0), i * 4);
  }
  const out = behind(rgba, person, width, height);
  const pixel = (x: number, y: number) => [...out.subarray((y * (width / reduced) + x) * 4).subarray(0, 4)];
  for (const x of [3, 8, 11, 21, 28]) {
    const [r, g, b, a] = pixel(x, 9) as [number, number, number, number];
    expect(Math.abs(r - 127), `column ${x}: no stripe is left`).toBeLessThan(50);
    expect(r - g, `column ${x}: red`).toBeLessThan(12);
    expect([g, a]).toEqual([b, 255]);
  }
});

test('a machine that does not keep up is found out, one that stumbles is not', () => {
  const pictures = (pace: Pace, ms: number, count: number) => Array.from({ length: count }, () => pace.took(ms)).includes(true);
  const pace = new Pace();
  expect(pictures(pace, 500, 10), 'while it begins').toBe(false);
  expect(pictures(pace, 20, 200)).toBe(false);
  expect(pictures(pace, 200, 5), 'for a moment').toBe(false);
  expect(pictures(pace, 20, 100)).toBe(false);
  expect(pictures(pace, 90, 90)).toBe(true);
});
