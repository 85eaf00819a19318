/**
 * Returns a function that takes whether a warning applies, and returns whether to show it: also for
 * `durationMs` after it appeared, so that it can be read. `refresh` is called when that time is over.
 */
export function createMinimumDisplay(durationMs: number, refresh: () => void): (applies: boolean) => boolean {
  let shown = false;
  let held = false;
  return (applies) => {
    if (applies && !shown) {
      held = true;
      setTimeout(() => {
        held = false;
        refresh();
      }, durationMs);
    }
    shown = applies || held;
    return shown;
  };
}
