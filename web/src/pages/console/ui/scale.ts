/** Returns the top of a value axis that covers `maximum` and whose half is a round number. */
export function axisMaximum(maximum: number): number {
  if (!(maximum > 0)) return 2;
  const magnitude = 10 ** Math.floor(Math.log10(maximum));
  return ([1, 2, 4, 6, 8].find((step) => step * magnitude >= maximum) ?? 10) * magnitude;
}
