// All emoji, their search, and the user's skin tone and recent choices. Import it on first use.

import all from 'virtual:emoji';
import type { Emoji } from 'virtual:emoji';
import { preference, remember } from '../../../lib/settings';
import { language } from '../../../ui/i18n';
import { commonEmoji } from '../../../ui/text/messaging';

const maxRecent = 32;
/** Later versions are offered only if the device's font has them. */
const baselineVersion = 13;

/** Ignores case, character width, and the difference between hiragana and katakana. */
function foldText(text: string): string {
  return text.normalize('NFKC').toLowerCase().replace(/[\u30a1-\u30f6]/g, (kana) => String.fromCharCode(kana.charCodeAt(0) - 0x60));
}

/** A missing glyph, and a sequence that is drawn as its parts, differ in width from an emoji. */
function listDrawable(): Emoji[] {
  const context = globalThis.document?.createElement('canvas').getContext('2d');
  const measureWidth = (text: string): number => context?.measureText(text).width ?? 0;
  const width = measureWidth('\u{1f600}');
  return all.filter(({ text, version }) => version <= baselineVersion || Math.abs(measureWidth(text) - width) < 0.5);
}

const offered = listDrawable();
const index = offered.map((emoji) => ({ emoji, names: [emoji.text, ...emoji.codes, ...Object.values(emoji.names)].map(foldText), tags: emoji.tags.map(foldText) }));

export const listGroup = (group: number): Emoji[] => offered.filter((emoji) => emoji.group === group);
export const findByCode = (code: string): Emoji | undefined => all.find(({ codes }) => codes.includes(code));
export const describeEmoji = ({ names }: Emoji): string => names[language()] ?? names['en'] ?? '';
export const applyTone = ({ text, tones }: Emoji): string => tones?.[Number(preference('skinTone')) - 1] ?? text;

/** Returns the emoji that match every word in any language, the best match first. */
export function searchEmoji(query: string): Emoji[] {
  const phrase = foldText(query).replaceAll(':', '').trim();
  const words = phrase.split(/\s+/);
  return index.filter(({ names, tags }) => words.every((word) => [...names, ...tags].some((term) => term.includes(word))))
    .map(({ emoji, names, tags }) => ({ emoji, rank: [names.includes(phrase), tags.includes(phrase), names.some((name) => name.startsWith(phrase)), true].indexOf(true) }))
    .sort((a, b) => a.rank - b.rank).map(({ emoji }) => emoji);
}

/** The latest choice is first. Common emoji fill the rest. */
export function listRecent(): Emoji[] {
  const texts = new Set([...preference('recentEmoji').split(' '), ...commonEmoji]);
  return [...texts].flatMap((text) => all.find((emoji) => emoji.text === text) ?? []).slice(0, maxRecent);
}

/** Records a choice, and returns the text to insert. */
export function chooseEmoji(emoji: Emoji): string {
  remember('recentEmoji', [...new Set([emoji, ...listRecent()])].map(({ text }) => text).join(' '));
  return applyTone(emoji);
}
