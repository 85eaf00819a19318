// The extent of elements, and the line breaks of their text.

import type { BoardElement, Box, Point } from '../../lib/whiteboard/element';

export const fontFamily = 'Inter, "Segoe UI", Roboto, "Helvetica Neue", "Hiragino Sans", "Noto Sans CJK JP", sans-serif';
export const lineHeight = 1.35;

export const hasText = ({ kind }: BoardElement): boolean => kind === 'text' || kind === 'note';
export const isLinear = ({ kind }: BoardElement): boolean => kind === 'line' || kind === 'arrow';
export const getFontSize = ({ size }: BoardElement): number => [16, 22, 36][size]!;
export const getPadding = ({ kind }: BoardElement): number => (kind === 'note' ? 14 : 0);

export const normalizeBox = ([x, y, width, height]: Box): Box => [Math.min(x, x + width), Math.min(y, y + height), Math.abs(width), Math.abs(height)];
export const spanBox = ([x, y]: Point, to: Point): Box => [x, y, to[0] - x, to[1] - y];
export const growBox = ([x, y, width, height]: Box, margin: number): Box => [x - margin, y - margin, width + 2 * margin, height + 2 * margin];
export const containsBox = (a: Box, b: Box): boolean => a[0] <= b[0] && a[1] <= b[1] && a[0] + a[2] >= b[0] + b[2] && a[1] + a[3] >= b[1] + b[3];
export const toAttributes = ([x, y, width, height]: Box) => ({ x, y, width, height });

export function uniteBoxes(boxes: readonly Box[]): Box {
  return boxes.reduce((a, b) => spanBox(
    [Math.min(a[0], b[0]), Math.min(a[1], b[1])], [Math.max(a[0] + a[2], b[0] + b[2]), Math.max(a[1] + a[3], b[1] + b[3])],
  ), boxes[0] ?? [0, 0, 0, 0]);
}

const ruler = new OffscreenCanvas(1, 1).getContext('2d')!;
const graphemes = new Intl.Segmenter();
const layouts = new WeakMap<BoardElement, { lines: string[]; width: number }>();

// A line can break after a space, and between CJK characters except next to their brackets and punctuation.
const unbreakable = /[\p{Ps}\p{Pi}]*(?:[\u3000-\u9fff\uff00-\uffef]\p{M}*|[^ \u3000-\u9fff\uff00-\uffef]+)[\p{Pe}\p{Pf}\u3001\u3002\u30fc\uff01\uff1f]* *| +/gu;
const invalidInXml = /[\p{Cc}\p{Cs}\ufffe\uffff]/gu;

const measureLine = (text: string): number => ruler.measureText(text.trimEnd()).width;

function wrapParagraph(text: string, width: number): string[] {
  const lines = [''];
  for (const word of text.replace(invalidInXml, ' ').match(unbreakable) ?? []) {
    for (const piece of measureLine(word) > width ? Array.from(graphemes.segment(word), ({ segment }) => segment) : [word]) {
      if (lines.at(-1) && measureLine(lines.at(-1) + piece) > width) lines.push(piece);
      else lines[lines.length - 1] += piece;
    }
  }
  return lines;
}

export function layOutText(element: BoardElement): { lines: string[]; width: number } {
  if (!layouts.has(element)) {
    ruler.font = `${getFontSize(element)}px ${fontFamily}`;
    const lines = element.text.split('\n').flatMap((text) => wrapParagraph(text, Math.abs(element.box[2]) - 2 * getPadding(element)));
    layouts.set(element, { lines, width: Math.ceil(Math.max(...lines.map(measureLine))) });
  }
  return layouts.get(element)!;
}

/** A note grows with its text, and a text is only as large as its lines. */
export function measureElement(element: BoardElement): Box {
  const box = normalizeBox(element.box);
  if (!hasText(element)) return box;
  const { lines, width } = layOutText(element);
  const height = Math.ceil(lines.length * lineHeight * getFontSize(element)) + 2 * getPadding(element);
  return element.kind === 'note' ? [box[0], box[1], box[2], Math.max(box[3], height)] : [box[0], box[1], width, height];
}

export function listPenPoints(element: BoardElement): [number, number][] {
  const [left, top, width, height] = element.box;
  const [xs, ys] = [element.points.filter((_, i) => i % 2 === 0), element.points.filter((_, i) => i % 2 === 1)];
  const [scaleX, scaleY] = [width / Math.max(1, ...xs), height / Math.max(1, ...ys)];
  return xs.map((x, i) => [left + x * scaleX, top + ys[i]! * scaleY]);
}

export const measureFrame = (element: BoardElement, zoom: number): Box => growBox(measureElement(element), 6 / zoom);

/** Returns the point by which a selection is resized, if it is a single element. */
export function locateHandle([element, ...others]: readonly BoardElement[], zoom: number): Point | null {
  if (!element || others.length > 0) return null;
  const [x, y, width, height] = isLinear(element) ? element.box : measureFrame(element, zoom);
  return [x + width, y + height];
}
