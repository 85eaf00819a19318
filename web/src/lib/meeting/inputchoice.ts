// Records which inputs are off, so that a reload does not turn them on.

import { rememberInputOff } from '../settings';
import type { Input } from './media';
import { isAllowed } from './permissions';
import type { State } from './state';

/** A device that failed to open is still wanted. */
const isWanted = ({ own }: State, input: Input): boolean => own[input].on || own[input].problem !== '';

/** Returns a store listener. `defaults` are the link's options, which a reload applies again by itself. */
export function recordInputChoices(defaults: Record<Input, boolean>): (state: State) => void {
  let previous: State | undefined;
  return (state) => {
    const { screen, linkedRoom, over } = state;
    const isNewScreen = previous?.screen !== screen || previous.linkedRoom !== linkedRoom;
    for (const input of ['microphone', 'camera'] as const) {
      if (!linkedRoom || !defaults[input] || !isAllowed(state, input)) continue;
      // A preview starts with its inputs off, which is no choice.
      const isChoice = isNewScreen ? screen === 'meeting' : previous && isWanted(previous, input) !== isWanted(state, input);
      if (isChoice) rememberInputOff(linkedRoom, input, !isWanted(state, input));
      else if (isNewScreen && screen === 'over' && over !== 'failed') rememberInputOff(linkedRoom, input, false);
    }
    previous = state;
  };
}
