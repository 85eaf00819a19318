import { expect, test } from 'vitest';
import { findReducedSize, layersFor } from './encodings';

test('three layers, low to high, of a 720-line camera', () => {
  expect(layersFor('camera', 3, { width: 1280, height: 720 })).toEqual([
    { active: true, scaleResolutionDownBy: 4, maxBitrate: 130_000 },
    { active: true, scaleResolutionDownBy: 2, maxBitrate: 500_000, scalabilityMode: 'L1T1' },
    { active: true, scaleResolutionDownBy: 1, maxBitrate: 1_700_000, scalabilityMode: 'L1T1' },
  ]);
});

test('the bits of a picture go with its size', () => {
  expect(layersFor('camera', 3, { width: 960, height: 540 }).map((l) => l.maxBitrate)).toEqual([80_000, 350_000, 1_000_000]);
});

test('the layers that do not fit follow the limit of a single viewer', () => {
  const follow = (maxBitrate: number, fullLayers = 1) => layersFor('camera', 3, { width: 960, height: 540 }, 3, Infinity, { maxBitrate, fullLayers }).map((l) => [540 / l.scaleResolutionDownBy, l.maxBitrate]);
  expect(follow(5_000_000)).toEqual([[135, 80_000], [270, 350_000], [540, 1_000_000]]);
  expect(follow(800_000)).toEqual([[135, 80_000], [270, 350_000], [540, 800_000]]);
  expect(follow(500_000)).toEqual([[135, 80_000], [270, 350_000], [360, 500_000]]);
  expect(follow(1)).toEqual([[135, 80_000], [180, 140_000], [360, 400_000]]);
  expect(follow(1, 2)).toEqual([[135, 80_000], [270, 350_000], [360, 400_000]]);
});

test.each([[1280, 720], [720, 1280], [1920, 1080], [1280, 960], [640, 480], [640, 360]])('limited layers of %i x %i have even sides', (width, height) => {
  const usual = layersFor('camera', 3, { width, height });
  const limited = layersFor('camera', 3, { width, height }, 3, Infinity, { maxBitrate: 1, fullLayers: 1 });
  for (const [i, { active, scaleResolutionDownBy: scale }] of limited.entries()) {
    if (i === 0 || !active) continue;
    expect([Math.round(width / scale) % 2, Math.round(height / scale) % 2]).toEqual([0, 0]);
    expect(scale / usual[i]!.scaleResolutionDownBy).toBeCloseTo(1.5, 1);
  }
});

test('a camera that is off counts as 720 lines', () => {
  expect(layersFor('camera', 3, { width: 0, height: 0 })).toEqual(layersFor('camera', 3, { width: 1280, height: 720 }));
});

test('a small capture has its full picture in a lower encoding', () => {
  expect(layersFor('camera', 3, { width: 640, height: 480 })).toEqual([
    { active: true, scaleResolutionDownBy: 2, maxBitrate: 350_000 },
    { active: true, scaleResolutionDownBy: 1, maxBitrate: 1_000_000, scalabilityMode: 'L1T1' },
    { active: false, scaleResolutionDownBy: 1, maxBitrate: 1_000_000, scalabilityMode: 'L1T1' },
  ]);
  expect(layersFor('camera', 3, { width: 320, height: 240 }).map((l) => [l.active, l.scaleResolutionDownBy])).toEqual([
    [true, 1], [false, 1], [false, 1],
  ]);
  expect(layersFor('camera', 3, { width: 540, height: 960 }).map((l) => l.active)).toEqual([true, true, true]);
});

test('what nobody wants is off, and changes nothing about the others', () => {
  const all = layersFor('camera', 3, { width: 1280, height: 720 });
  for (const [wanted, active] of [[3, 3], [2, 2], [1, 1], [0, 1], [9, 3]] as const) {
    const layers = layersFor('camera', 3, { width: 1280, height: 720 }, wanted);
    expect(layers).toEqual(all.map((layer, i) => ({ ...layer, active: i < active })));
  }
  expect(layersFor('camera', 3, { width: 640, height: 480 }, 3).map((l) => l.active)).toEqual([true, true, false]);
  expect(layersFor('camera', 3, { width: 640, height: 480 }, 1).map((l) => l.active)).toEqual([true, false, false]);
});

test('one layer is the full picture', () => {
  expect(layersFor('screen', 1, { width: 1920, height: 1080 })).toEqual([{ active: true, scaleResolutionDownBy: 1, maxBitrate: 2_500_000 }]);
});

test('a screen has a layer of the full size with few frames, unless a room system limits it', () => {
  const describe = (wanted: number, limit?: number) => layersFor('screen', 3, { width: 1920, height: 1080 }, wanted, limit)
    .filter((layer) => layer.active).map((layer) => [layer.scaleResolutionDownBy, layer.maxFramerate, layer.maxBitrate]);
  expect(describe(3)).toEqual([[1, 3, 400_000], [1, 30, 2_500_000]]);
  expect(describe(1)).toEqual([[1, 3, 400_000]]);
  expect(describe(3, 750_000)).toEqual([[1, 30, 750_000]]);
});

test('a capture that is reduced for lack of CPU time is sent at its whole reduced size', () => {
  const find = (qualityLimitationReason: RTCQualityLimitationReason) =>
    findReducedSize([{ type: 'outbound-rtp', rid: 'q', frameWidth: 160, frameHeight: 90, qualityLimitationReason }], { rid: 'q', scaleResolutionDownBy: 4 });
  expect(layersFor('camera', 3, find('cpu')!).map((layer) => layer.active && layer.scaleResolutionDownBy)).toEqual([2, 1, false]);
  expect(find('bandwidth')).toBeUndefined();
});
