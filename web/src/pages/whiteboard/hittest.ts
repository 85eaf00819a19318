// Finds what is under the pointer from the geometry, which gives every browser the same result and tolerance.

import type { BoardElement, Point } from '../../lib/whiteboard/element';
import { containsBox, growBox, isLinear, listPenPoints, measureElement, spanBox } from './layout';

const ellipseSegments = 64;

/** Returns null for an element that fills its box. */
function traceOutline(element: BoardElement): Point[] | null {
  const [x, y, width, height] = element.box;
  if (isLinear(element)) return [[x, y], [x + width, y + height]];
  if (element.kind === 'pen') return listPenPoints(element);
  if (element.kind === 'rectangle') return [[x, y], [x + width, y], [x + width, y + height], [x, y + height], [x, y]];
  if (element.kind !== 'ellipse') return null;
  return Array.from({ length: ellipseSegments + 1 }, (_, i): Point => {
    const angle = 2 * Math.PI * i / ellipseSegments;
    return [x + width * (1 + Math.cos(angle)) / 2, y + height * (1 + Math.sin(angle)) / 2];
  });
}

export function measureToSegment(point: Point, from: Point, to = from): number {
  const [[, , x, y], [, , dx, dy]] = [spanBox(from, point), spanBox(from, to)];
  const share = Math.max(0, Math.min(1, (x * dx + y * dy) / (dx * dx + dy * dy || 1)));
  return Math.hypot(x - share * dx, y - share * dy);
}

export function touchesElement(element: BoardElement, point: Point, radius: number): boolean {
  if (!containsBox(growBox(measureElement(element), radius), spanBox(point, point))) return false;
  return traceOutline(element)?.some((from, i, outline) => measureToSegment(point, from, outline[i + 1]) <= radius) ?? true;
}
