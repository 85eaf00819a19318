// Finds words in text, regardless of case and of character width.

/** @internal The content of a character class for the scripts that do not put spaces around their words. */
export const unspaced = `${['Han', 'Hiragana', 'Katakana', 'Hangul', 'Thai', 'Lao', 'Khmer', 'Myanmar'].map((script) => `\\p{Script=${script}}`).join('')}\\u30fc`;
const wordCharacter = `(?![${unspaced}])[\\p{L}\\p{Nd}]\\p{M}*`;
const startsAsWord = new RegExp(`^${wordCharacter}`, 'u');
const endsAsWord = new RegExp(`${wordCharacter}$`, 'u');
// NFKC composes a character with the marks that follow it, including half-width voicing marks.
const characterWithMarks = /[^][\p{M}\uff9e\uff9f]*/gu;

// The lowercase form of sigma depends on its position in a word.
const fold = (text: string): string => text.replace(/™/g, ' ').normalize('NFKC').toLowerCase().replaceAll('\u03c2', '\u03c3');
const escapePattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

/** A part of a text, in UTF-16 code units. `end` is exclusive. */
export interface TextRange {
  /** The first position. */
  readonly start: number;
  /** The position after the last. */
  readonly end: number;
}

/** Locates the `matches` of a search hit in a text. The ranges are in order and do not overlap. */
export function locateMatches(text: string, matches: readonly string[]): TextRange[] {
  const patterns = matches.map(fold).filter(Boolean).sort((a, b) => b.length - a.length).map((word) =>
    (startsAsWord.test(word) ? `(?<!${wordCharacter})` : '') + escapePattern(word) + (endsAsWord.test(word) ? `(?!\\p{M}|${wordCharacter})` : ''));
  if (patterns.length === 0) return [];
  let folded = '';
  const sources: TextRange[] = []; // of each code unit of `folded`
  for (const { 0: character, index } of text.matchAll(characterWithMarks)) {
    folded += fold(character);
    while (sources.length < folded.length) sources.push({ start: index, end: index + character.length });
  }
  const ranges: TextRange[] = [];
  for (const { 0: word, index } of folded.matchAll(new RegExp(patterns.join('|'), 'gu'))) {
    const { start } = sources[index]!;
    const merged = start <= (ranges.at(-1)?.end ?? -1) ? ranges.pop() : undefined;
    ranges.push({ start: merged?.start ?? start, end: sources[index + word.length - 1]!.end });
  }
  return ranges;
}
