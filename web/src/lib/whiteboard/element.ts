// The elements of a whiteboard (docs/reference/whiteboard.md). Any member can write any field, so each is validated.

import { base64url } from '../account/bytes';

export const limits = { coordinate: 1_000_000, points: 1000, textLength: 2000, imageParts: 16, partBytes: 30_000, imagePixels: 1600, colors: 6, sizes: 3 };

const kinds = ['pen', 'line', 'arrow', 'rectangle', 'ellipse', 'text', 'note', 'image'] as const;
export type Kind = typeof kinds[number];

/** The width and the height of a line or an arrow have a sign. */
export type Box = readonly [x: number, y: number, width: number, height: number];
export type Point = readonly [x: number, y: number];
export type Fields = Readonly<Record<string, unknown>>;

export interface BoardElement {
  readonly id: string;
  readonly kind: Kind;
  readonly box: Box;
  /** Elements are painted by order, and then by ID. */
  readonly order: number;
  readonly color: number;
  readonly size: number;
  readonly text: string;
  /** Of a pen stroke: x and y in turn, from 0. They are stretched to fill the box. */
  readonly points: readonly number[];
  /** Of an image: the number of pieces of its data. */
  readonly parts: number;
}

export const createId = (): string => base64url(crypto.getRandomValues(new Uint8Array(12)));

export const listPartIds = ({ id, parts }: BoardElement): string[] => Array.from({ length: parts }, (_, i) => `${id}.${i}`);

export const isPartId = (id: string): boolean => id.includes('.');

export function isCoordinates(value: unknown): value is number[] {
  return Array.isArray(value) && value.every((n) => typeof n === 'number' && Math.abs(n) <= limits.coordinate);
}

const parseIndex = (value: unknown, count: number): number => (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < count ? value : 0);

/** Returns null for a deleted element, a piece of an image, and anything that cannot be drawn. */
export function parseElement(id: string, { kind, box, order, color, size, text, points = [], parts }: Fields): BoardElement | null {
  if (!kinds.includes(kind as Kind) || !isCoordinates(box) || box.length !== 4) return null;
  if (!isCoordinates(points) || points.length > 2 * limits.points || points.length % 2 !== 0) return null;
  return {
    id, kind: kind as Kind, box: box as unknown as Box, points, text: typeof text === 'string' ? text : '', order: parseIndex(order, Number.MAX_SAFE_INTEGER),
    color: parseIndex(color, limits.colors), size: parseIndex(size, limits.sizes), parts: parseIndex(parts, limits.imageParts + 1),
  };
}
