// Differences between two versions of a text.

export interface TextEdit { readonly start: number; readonly end: number; readonly inserted: string }

const isLowSurrogate = (text: string, index: number): boolean => (text.charCodeAt(index) & 0xfc00) === 0xdc00;

/** Returns the one replacement that turns `before` into `after`. It splits no surrogate pair. */
export function diffText(before: string, after: string): TextEdit {
  const shorter = Math.min(before.length, after.length);
  let [start, tail] = [0, 0];
  while (start < shorter && before[start] === after[start]) start++;
  if (start > 0 && isLowSurrogate(before, start)) start--;
  while (tail < shorter - start && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  if (isLowSurrogate(before, before.length - tail)) tail--;
  return { start, end: before.length - tail, inserted: after.slice(start, after.length - tail) };
}

/** Combines two edits of `base`, and keeps what either has inserted. */
export function mergeTexts(base: string, own: string, remote: string): string {
  const [a, b] = [diffText(base, remote), diffText(base, own)];
  const [first, second] = a.start <= b.start ? [a, b] : [b, a];
  return base.slice(0, first.start) + first.inserted + base.slice(first.end, second.start) + second.inserted + base.slice(Math.max(first.end, second.end));
}
