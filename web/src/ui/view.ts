// What every screen and every part of one is: an element that follows the state.

import type { State } from '../lib/meeting/state';

export interface View {
  readonly element: HTMLElement;
  update(state: State): void;
  close?(): void;
}

/** Draws a part of the page. What the node sends can make one part throw, which must not freeze the others. */
export function drawIsolated(draw: () => void): void {
  try {
    draw();
  } catch (e) {
    reportError(e);
  }
}
