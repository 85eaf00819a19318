// Reads from the DOM which rows of a history are visible or selected.

import type { SequenceRange } from './loader';

const listRows = (scroller: HTMLElement): HTMLElement[] => [...scroller.querySelectorAll<HTMLElement>('[data-sequence]')];

/** Returns the messages and notices that are at least partly visible. */
export function listVisibleRows(scroller: HTMLElement): HTMLElement[] {
  const { scrollTop, clientHeight } = scroller;
  return listRows(scroller).filter((row) => {
    const top = row.offsetTop - scrollTop;
    return top < clientHeight && top + row.offsetHeight > 0;
  });
}

export function listSelectedRows(scroller: HTMLElement): HTMLElement[] {
  const selection = getSelection();
  if (!selection || selection.isCollapsed || !scroller.contains(selection.anchorNode)) return [];
  return listRows(scroller).filter((row) => selection.containsNode(row, true));
}

export function readRange(rows: readonly HTMLElement[]): SequenceRange | null {
  return rows.length > 0 ? { first: Number(rows[0]?.dataset['sequence']), last: Number(rows.at(-1)?.dataset['sequence']) } : null;
}
