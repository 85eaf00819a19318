// A line or bar chart in SVG. The pointer or the arrow keys select a point, whose values the legend shows.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { missing } from '../format';
import { axisMaximum } from './scale';
import { common } from '../../../ui/text/common';

export interface Series {
  readonly label: string;
  /** One value for each of the chart's labels; null leaves a gap. */
  readonly values: readonly (number | null)[];
}

interface ChartProps {
  readonly title: string;
  readonly kind?: 'line' | 'bar';
  /** The labels of the evenly spaced points on the horizontal axis. */
  readonly labels: readonly string[];
  /** At most three. */
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
  /** The value axis reaches at least this far, so that noise does not fill the chart. */
  readonly minimumRange?: number;
  /** A fixed top of the value axis. */
  readonly maximum?: number;
}

/** Returns SVG path data in a coordinate system of one unit per point, and heights from 0 (top) to 1. */
function linePath(values: Series['values'], top: number): string {
  return values.map((value, i) => (value === null ? '' : `${(values[i - 1] ?? null) === null ? 'M' : 'L'}${i + 0.5} ${1 - value / top}h0`)).join('');
}

function barPath(values: Series['values'], top: number, index: number, count: number): string {
  const width = 0.7 / count;
  return values.map((value, i) => (value ? `M${i + 0.15 + index * width} 1v${-value / top}h${width}V1z` : '')).join('');
}

export function Chart({ title, kind = 'line', labels, series, format, minimumRange = 0, maximum }: ChartProps): VNode {
  const [selected, setSelected] = useState<number | null>(null);
  const last = labels.length - 1;
  const point = Math.min(selected ?? last, last);
  const top = maximum ?? axisMaximum(series.flatMap(({ values }) => values).reduce<number>((highest, value) => Math.max(highest, value ?? 0), minimumRange));
  const select = (index: number): void => setSelected(Math.max(0, Math.min(last, index)));
  const valueAtPoint = ({ values }: Series): string => (typeof values[point] === 'number' ? format(values[point]) : missing);
  const handleKey = (event: KeyboardEvent): void => {
    const target = { ArrowLeft: point - 1, ArrowRight: point + 1, Home: 0, End: last }[event.key];
    if (target === undefined) return;
    event.preventDefault();
    select(target);
  };
  const handlePointer = (event: PointerEvent): void => {
    const { left, width } = (event.currentTarget as HTMLElement).getBoundingClientRect();
    select(Math.floor(((event.clientX - left) / width) * labels.length));
  };
  if (last < 0) return <figure class="chart"><figcaption><strong>{title}</strong></figcaption><div class="empty">{common('noData')}</div></figure>;
  return (
    <figure class={`chart ${kind}`}>
      <figcaption>
        <div><strong>{title}</strong><span class="muted">{labels[point]}</span></div>
        <div class="legend">{series.map((one, i) => <span key={one.label} class={`series-${i}`}>{one.label} <b>{valueAtPoint(one)}</b></span>)}</div>
      </figcaption>
      <div class="y-axis" aria-hidden="true">{[top, top / 2, 0].map((value) => <span key={value}>{format(value)}</span>)}</div>
      <div class="plot" role="slider" tabIndex={0} aria-label={title} aria-valuemin={0} aria-valuemax={last} aria-valuenow={point}
        aria-valuetext={[labels[point], ...series.map((one) => `${one.label} ${valueAtPoint(one)}`)].join(', ')}
        onKeyDown={handleKey} onPointerMove={handlePointer} onPointerLeave={() => setSelected(null)} onBlur={() => setSelected(null)}>
        <svg viewBox={`0 0 ${labels.length} 1`} preserveAspectRatio="none" aria-hidden="true">
          <path class="grid" d={[0, 0.5, 1].map((y) => `M0 ${y}H${labels.length}`).join('')} />
          {selected !== null && <path class="cursor" d={`M${point + 0.5} 0V1`} />}
          {series.map(({ label, values }, i) => <path key={label} class={`data series-${i}`} d={kind === 'bar' ? barPath(values, top, i, series.length) : linePath(values, top)} />)}
        </svg>
      </div>
      <div class="x-axis" aria-hidden="true"><span>{labels[0]}</span>{last > 0 && <span>{labels[last]}</span>}</div>
    </figure>
  );
}
