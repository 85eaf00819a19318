// Reads from the DOM which rows of a history are visible or selected.

import type { SequenceRange } from './loader';

const listRows = (scroller: HTMLElement): HTMLElement[] => [...scroller.querySelectorAll<HTMLElement>('[data-sequence]')];

/** A binary search, because reading a row's position is slow. */
function findFirstRow(rows: readonly HTMLElement[], matches: (row: HTMLElement) => boolean): number {
  let low = 0;
  for (let high = rows.length; low < high;) {
    const middle = (low + high) >> 1;
    if (matches(rows[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Returns the messages and notices that are at least partly visible. */
export function listVisibleRows(scroller: HTMLElement): HTMLElement[] {
  const { scrollTop, clientHeight } = scroller;
  const rows = listRows(scroller);
  const start = findFirstRow(rows, (row) => row.offsetTop + row.offsetHeight > scrollTop);
  return rows.slice(start, findFirstRow(rows, (row) => row.offsetTop >= scrollTop + clientHeight));
}

export function listSelectedRows(scroller: HTMLElement): HTMLElement[] {
  const selection = getSelection();
  if (!selection || selection.isCollapsed || !scroller.contains(selection.anchorNode)) return [];
  return listRows(scroller).filter((row) => selection.containsNode(row, true));
}

export const describeGeometry = ({ scrollTop, scrollHeight, clientHeight }: HTMLElement): string => `${scrollTop} ${scrollHeight} ${clientHeight}`;

export function readRange(rows: readonly HTMLElement[]): SequenceRange | null {
  return rows.length > 0 ? { first: Number(rows[0]?.dataset['sequence']), last: Number(rows.at(-1)?.dataset['sequence']) } : null;
}
