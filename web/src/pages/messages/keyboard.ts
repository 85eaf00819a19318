import { isComposing } from '../../ui/keyboard';

export { isComposing };

export const hasTouchKeyboard = (): boolean => matchMedia('(hover: none) and (pointer: coarse)').matches;

/** Returns -1 for the up arrow, 1 for the down arrow, and otherwise 0. */
export const readArrowStep = ({ key }: KeyboardEvent): number => (key === 'ArrowUp' ? -1 : key === 'ArrowDown' ? 1 : 0);

/** Lets the arrow keys move the focus among the matching descendants of the listener's element. */
export function moveFocus(e: KeyboardEvent, selector: string): void {
  const step = readArrowStep(e);
  if (!step || e.altKey || isComposing(e)) return;
  const stops = [...(e.currentTarget as HTMLElement).querySelectorAll<HTMLElement>(selector)];
  const index = stops.indexOf(e.target as HTMLElement);
  if (index < 0) return;
  e.preventDefault();
  stops[index + step]?.focus();
}
