// How many pixels of the screen the picture of each tile has: nothing while it is
// scrolled out of sight, or while the page is in the background.

import type { Shown } from './views';

interface Watched { element: Element; video: HTMLVideoElement; width: number; height: number; inside: boolean; pinned: boolean }

export class TileSizes {
  private readonly changed: (sizes: Map<string, Shown>) => void;
  private readonly tiles = new Map<string, Watched>();
  private readonly keys = new Map<Element, string>();
  private readonly resized = new ResizeObserver((entries) => this.measured(entries));
  private readonly moved = new IntersectionObserver((entries) => this.met(entries));
  private readonly turned = () => this.tell(); // the page, or a phone
  private covered = false;
  private other = { key: '', width: 0, height: 0 };

  constructor(changed: (sizes: Map<string, Shown>) => void) {
    this.changed = changed;
    document.addEventListener('visibilitychange', this.turned);
  }

  watch(key: string, element: Element, video: HTMLVideoElement, pinned: boolean): void {
    const known = this.tiles.get(key);
    if (known?.element === element) {
      if (known.pinned === pinned) return;
      known.pinned = pinned;
      this.tell();
      return;
    }
    if (known) this.forget(key);
    video.addEventListener('resize', this.turned);
    this.tiles.set(key, { element, video, width: 0, height: 0, inside: true, pinned });
    this.keys.set(element, key);
    try {
      this.resized.observe(element, { box: 'device-pixel-content-box' });
    } catch {
      this.resized.observe(element); // Safari knows CSS pixels only
    }
    this.moved.observe(element);
  }

  /** Whether something else stands where the tiles are. */
  cover(covered: boolean): void {
    if (this.covered === covered) return;
    this.covered = covered;
    this.tell();
  }

  /** A tile is also shown in a window of its own, whether the page is seen or not; '' for none. */
  aside(key: string, width: number, height: number): void {
    const { other } = this;
    if (other.key === key && other.width === width && other.height === height) return;
    this.other = { key, width, height };
    this.tell();
  }

  forget(key: string): void {
    const tile = this.tiles.get(key);
    if (!tile) return;
    this.tiles.delete(key);
    this.keys.delete(tile.element);
    tile.video.removeEventListener('resize', this.turned);
    this.resized.unobserve(tile.element);
    this.moved.unobserve(tile.element);
    this.tell();
  }

  close(): void {
    document.removeEventListener('visibilitychange', this.turned);
    this.resized.disconnect();
    this.moved.disconnect();
    this.tiles.clear();
    this.tell();
  }

  private measured(entries: ResizeObserverEntry[]): void {
    for (const { target, devicePixelContentBoxSize, contentRect } of entries) {
      const tile = this.tile(target);
      if (!tile) continue;
      const [exact] = devicePixelContentBoxSize ?? [];
      tile.width = exact?.inlineSize ?? contentRect.width * devicePixelRatio;
      tile.height = exact?.blockSize ?? contentRect.height * devicePixelRatio;
    }
    this.tell();
  }

  private met(entries: IntersectionObserverEntry[]): void {
    for (const { target, isIntersecting } of entries) {
      const tile = this.tile(target);
      if (tile) tile.inside = isIntersecting;
    }
    this.tell();
  }

  private tile(element: Element): Watched | undefined {
    return this.tiles.get(this.keys.get(element) ?? '');
  }

  private tell(): void {
    const sizes = new Map<string, Shown>();
    for (const [key, tile] of this.tiles) {
      const { video, inside, pinned } = tile;
      const { width, height } = drawn(tile);
      const lifted = document.pictureInPictureElement === video; // by the browser's own button
      const seen = lifted || (inside && !this.covered && document.visibilityState === 'visible');
      const other = this.other.key === key ? this.other : { width: 0, height: 0 };
      sizes.set(key, { width: Math.max(seen ? width : 0, other.width), height: Math.max(seen ? height : 0, other.height), pinned });
    }
    this.changed(sizes);
  }
}

// A picture that covers its tile is as large or larger, and cut off.
function drawn({ video, width, height }: Watched): { width: number; height: number } {
  const { videoWidth, videoHeight } = video;
  if (!videoWidth || !videoHeight || getComputedStyle(video).objectFit !== 'cover') return { width, height };
  return {
    width: Math.max(width, Math.round(height * videoWidth / videoHeight)),
    height: Math.max(height, Math.round(width * videoHeight / videoWidth)),
  };
}
