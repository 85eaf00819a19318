// The visible part of a whiteboard.

import { limits } from '../../lib/whiteboard/element';
import type { Box, Point } from '../../lib/whiteboard/element';
import { Signal } from '../../ui/signal';
import { containsBox } from './layout';

const [minZoom, maxZoom] = [0.05, 4];
const reach = limits.coordinate / 4; // keeps all that the user can draw within the limit
const margin = 24;
const toolbarHeight = 100;

const clamp = (value: number, min: number, max: number): number => Math.min(max, Math.max(min, value));

/** The value is the point at the center of the surface, and the scale. */
export class Camera extends Signal<{ x: number; y: number; zoom: number }> {
  surface: HTMLElement | null = null;

  constructor() {
    super({ x: 0, y: 0, zoom: 1 });
  }

  get center(): Point {
    return [Math.round(this.get().x), Math.round(this.get().y)];
  }

  /** Converts client coordinates. */
  locatePoint([clientX, clientY]: Point): Point {
    const [{ x, y, zoom }, { left, top, width, height }] = [this.get(), this.surface!.getBoundingClientRect()];
    return [x + (clientX - left - width / 2) / zoom, y + (clientY - top - height / 2) / zoom];
  }

  /** Moves the content by screen pixels. */
  panBy(dx: number, dy: number): void {
    const { x, y, zoom } = this.get();
    this.moveTo(x - dx / zoom, y - dy / zoom, zoom);
  }

  zoomBy(factor: number, [fixedX, fixedY] = this.center): void {
    const { x, y, zoom } = this.get();
    const next = clamp(zoom * factor, minZoom, maxZoom);
    this.moveTo(fixedX + (x - fixedX) * zoom / next, fixedY + (y - fixedY) * zoom / next, next);
  }

  fitBox([x, y, width, height]: Box): void {
    const { clientWidth, clientHeight } = this.surface!;
    const zoom = clamp(Math.min((clientWidth - 2 * margin) / (width + 1), (clientHeight - 2 * margin - toolbarHeight) / (height + 1)), minZoom, 1);
    this.moveTo(x + width / 2, y + (height + toolbarHeight / zoom) / 2, zoom);
  }

  revealBox(box: Box): void {
    const area = this.measureArea();
    if (area && !containsBox(area, box)) this.fitBox(box);
  }

  /** Returns the visible area, or null while the surface is hidden. */
  measureArea(): Box | null {
    const [{ left, top, width, height }, { zoom }] = [this.surface!.getBoundingClientRect(), this.get()];
    return width > 0 ? [...this.locatePoint([left, top]), width / zoom, height / zoom] : null;
  }

  /** Shows all of another user's visible area. */
  showArea([x, y, width, height]: Box): void {
    const { clientWidth, clientHeight } = this.surface?.clientWidth ? this.surface : document.documentElement;
    if (width > 0 && height > 0) this.moveTo(x + width / 2, y + height / 2, clamp(Math.min(clientWidth / width, clientHeight / height), minZoom, maxZoom));
  }

  private moveTo(x: number, y: number, zoom: number): void {
    this.set({ x: clamp(x, -reach, reach), y: clamp(y, -reach, reach), zoom });
  }
}
