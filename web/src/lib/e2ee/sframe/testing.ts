// Shared by the tests of this directory.

import { SlotGate } from './slotgate';

/** A gate that admits the video of every member. */
export function createOpenGate(): SlotGate {
  const gate = new SlotGate(() => undefined);
  gate.bind(1, 'any');
  return gate;
}
