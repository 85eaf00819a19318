// Decides from the neighboring characters whether a marker starts or ends emphasis. In doubt it does
// not: a visible asterisk is harmless, and a missing one changes a sum, a path or a name.

import { cjk } from '../../../lib/links';
import type { Tag } from './nodes';

export const emphasisTags: ReadonlyMap<string, readonly Tag[]> = new Map<string, Tag[]>([
  ['*', ['em']], ['_', ['em']], ['**', ['strong']], ['__', ['strong']], ['***', ['strong', 'em']], ['~~', ['del']],
]);

const wide = String.raw`[${cjk}\u3001-\u303f\u30fb\uff01-\uff9f]`;
const endsWide = new RegExp(`${wide}$`, 'u');
const startsWide = new RegExp(`^${wide}`, 'u');
/** White space, Japanese punctuation, or a particle: wa, ga, o, ni, no, de, to, mo. */
const wordStart = /(?:^|[\s\u3001\u3002\u300c\uff01\uff1a\uff1f\u306f\u304c\u3092\u306b\u306e\u3067\u3068\u3082])$/;
/** The same, "da" or "na", or punctuation that no extension or operand follows. */
const wordEnd = /^[*_~]*[.,;:!?)"']*(?:$|[\s\u3001\u3002\u300d\uff01\uff09\uff1a\uff1f\u306f\u304c\u3092\u306b\u306e\u3067\u3068\u3082\u3060\u306a])/;

/** These also occur between Japanese nouns, in products and file names, so they must enclose whole words. */
const isAmbiguous = (marker: string): boolean => marker === '*' || marker.startsWith('_');

export function canOpen(marker: string, before: string, after: string): boolean {
  if (isAmbiguous(marker)) return wordStart.test(before) && /^(?:\*\*|~~|_)?[\p{L}\p{N}"`<[@\u201c\u300c]/u.test(after);
  if (!/^[^\s),]/.test(after) || /[\\/]$/.test(before)) return false;
  return !/[\p{L}\p{N})\]]$/u.test(before) || endsWide.test(before) || startsWide.test(after);
}

export function canClose(marker: string, before: string, after: string): boolean {
  if (/[\s\\/([]$/.test(before)) return false;
  if (isAmbiguous(marker)) return wordEnd.test(after);
  return !/^[\p{L}\p{N}]/u.test(after) || before.endsWith(':') || endsWide.test(before) || startsWide.test(after);
}

const word = String.raw`[a-z][a-zA-Z\d]*`;
const separator = String.raw`(?:,? (?:and|or|vs\.?|[/&=]) |, | ?[\u3068\u3084\u3001] ?)`;
/** These get a trailing underscore because a programming language reserves them. */
const reservedWord = '(?:id|type|class|lambda)';
/** A word in camel case, or a common name of a field. */
const fieldName = String.raw`(?:[a-z]{2,}[A-Z][a-z][a-zA-Z\d]*|${reservedWord}|args|bar|buffer|cache|config|count|ctx|data|foo|from|index|items|key|len|length|lock|name|next|prev|ptr|self|size|value)`;
/** Only the first and the last word tell `_id and type_` from `_now and then_`. */
const separateNames = new RegExp([
  String.raw`^(?:id|rev)\W.*[a-z]$`,
  `^${fieldName}(?:${separator}${word})*${separator}${fieldName}$`,
  `^(?:${word}${separator})+${reservedWord}$`,
  `^${fieldName},? .* ${reservedWord}$`,
].join('|'));

/** Reports whether underscores are part of names, as in `__init__`, `_a_b_` and `_id and type_`. */
export function isIdentifier(marker: string, content: string): boolean {
  return marker.startsWith('_') && (content.includes('_') || separateNames.test(content) || (marker === '__' && /^[!-~]+$/.test(content)));
}
