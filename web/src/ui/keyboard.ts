/** Safari ends a composition before the keydown that confirms it, and marks that key only by 229. */
export const isComposing = (e: KeyboardEvent): boolean => e.isComposing || e.keyCode === 229;
