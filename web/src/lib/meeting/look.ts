// The user's preferences for the stage.

/** Automatic, equal tiles, the active speaker alone, or the active speaker with the others beside. */
export type Layout = 'auto' | 'tiles' | 'speaker' | 'sidebar';
export type Corner = 0 | 1 | 2 | 3; // from the upper left, clockwise

/** Saved between visits. */
export interface Look {
  layout: Layout;
  self: 'auto' | 'tile' | 'corner' | 'hidden'; // the self-view
  corner: Corner;
}

export const plainLook: Look = { layout: 'auto', self: 'auto', corner: 2 };
