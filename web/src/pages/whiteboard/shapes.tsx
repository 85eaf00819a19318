// Elements as SVG, for the screen and for the export. They use no style sheet, and their text is only in text nodes.

import { getStroke } from 'perfect-freehand';
import type { VNode } from 'preact';
import type { BoardElement } from '../../lib/whiteboard/element';
import { fontFamily, getFontSize, getPadding, layOutText, lineHeight, listPenPoints, measureElement, toAttributes } from './layout';

export const darkInk = '#1b1e21';
/** The first follows the theme; the others are legible on both. */
export const inks = ['currentColor', '#e5484d', '#d97706', '#1a9a5b', '#3b82f6', '#a560e8'];
export const papers = ['#fff0a6', '#ffd3d6', '#ffddb5', '#c9f0d6', '#cfe3ff', '#e8d8fc'];

export const getTextColor = ({ kind, color }: BoardElement): string => (kind === 'note' ? darkInk : inks[color]!);
const getStrokeWidth = ({ size }: BoardElement): number => [2, 4, 8][size]!;
const formatPoint = (x: number, y: number): string => `${x.toFixed(1)} ${y.toFixed(1)}`;

function tracePen(element: BoardElement): string {
  const outline = getStroke(listPenPoints(element), { size: 1.5 * getStrokeWidth(element), thinning: 0.35, streamline: 0.35, last: true });
  return outline.map(([x, y], i) => {
    const [nextX, nextY] = outline[(i + 1) % outline.length]!;
    return `${i === 0 ? `M${formatPoint(x, y)}` : ''}Q${formatPoint(x, y)} ${formatPoint((x + nextX) / 2, (y + nextY) / 2)}`;
  }).join('');
}

function traceLine(element: BoardElement): string {
  const [x, y, width, height] = element.box;
  const [end, angle] = [formatPoint(x + width, y + height), Math.atan2(height, width)];
  const length = Math.min(10 + 2 * getStrokeWidth(element), Math.hypot(width, height) / 2);
  const traceBarb = (turn: number): string => `M${end}l${formatPoint(-length * Math.cos(angle + turn), -length * Math.sin(angle + turn))}`;
  return `M${formatPoint(x, y)}L${end}${element.kind === 'arrow' ? traceBarb(0.5) + traceBarb(-0.5) : ''}`;
}

function drawText(element: BoardElement): VNode {
  const [[x, y], size, padding] = [measureElement(element), getFontSize(element), getPadding(element)];
  return (
    <text fill={getTextColor(element)} font-size={size} font-family={fontFamily}>
      {layOutText(element).lines.map((line, i) => <tspan key={i} x={x + padding} y={(y + padding + size * (1.03 + i * lineHeight)).toFixed(1)}>{line}</tspan>)}
    </text>
  );
}

export function drawShape(element: BoardElement, imageUrl = ''): VNode {
  const box = toAttributes(measureElement(element));
  const stroke = { fill: 'none', stroke: inks[element.color], 'stroke-width': getStrokeWidth(element), 'stroke-linecap': 'round' } as const;
  switch (element.kind) {
    case 'pen': return <path d={tracePen(element)} fill={inks[element.color]} />;
    case 'line':
    case 'arrow': return <path d={traceLine(element)} {...stroke} />;
    case 'rectangle': return <rect {...box} rx={6} {...stroke} />;
    case 'ellipse': return <ellipse cx={box.x + box.width / 2} cy={box.y + box.height / 2} rx={box.width / 2} ry={box.height / 2} {...stroke} />;
    case 'text': return <g><rect {...box} fill-opacity={0} />{drawText(element)}</g>;
    case 'note': return <g><rect {...box} rx={6} fill={papers[element.color]} stroke="#000" stroke-opacity={0.08} />{drawText(element)}</g>;
    case 'image': return imageUrl ? <image {...box} href={imageUrl} preserveAspectRatio="none" /> : <rect {...box} fill="#888" fill-opacity={0.2} />;
  }
}
