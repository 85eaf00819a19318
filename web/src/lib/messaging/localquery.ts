// Matches a query on the device, by those rules of the search service that need no dictionary
// (docs/reference/messaging-services.md#terms).

import { buildVariantPattern, foldRun, foldSpelling, koreanParticles, transparent } from './folding';
import { unspaced } from './matches';
import { listBareForms, listDigraphForms, listSubstitutes } from './variants';

const minPrefixLength = 3;
const minHashLength = 7;
const maxJoinedWords = 4;
const minJoinedNumber = 7;

const letter = `(?:(?![${unspaced}])[\\p{L}\\p{Nd}]\\p{M}*)`;
const symbol = '\\p{So}[\\p{Variation_Selector}\\p{Emoji_Modifier}\\u{e0020}-\\u{e007f}]*';
const tokenPattern = new RegExp([
  `([${unspaced}][${unspaced}\\p{Variation_Selector}\\u200b]*)`,
  '[1-9]\\d{0,2}(?:,\\d{3})+\\b', '[A-Za-z](?:\\+\\+|#)', `${letter}+(?:(?:['\\u2019]|${transparent})+\\p{M}*${letter}+)*`,
  '\\p{Regional_Indicator}{2}', `${symbol}(?:\\u200d${symbol})*`,
].join('|'), 'gu');
const partBoundary = /,|(?<=\p{Nd})(?=[^\p{Nd},])|(?<=[^\p{Nd},])(?=\p{Nd})|(?<!\p{Lu})(?=\p{Lu})|(?=\p{Lu}\p{Ll})(?!.s$)/u;

/** A word, an emoji, or a run of a script without spaces. */
interface Token { readonly written: string; readonly start: number; readonly end: number; readonly isRun: boolean }
interface Term extends Token { readonly exact: boolean; readonly prefix: boolean; readonly substitutes: readonly string[] }
interface Clause { readonly terms: readonly Term[]; readonly joined: string | undefined }
type Span = readonly [start: number, end: number];

const markdownLink = /\[((?:[^[\]]|\[[^[\]]*\])+)\]\(((?:https?:\/\/|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)/g;
/** Puts the hidden targets of links after the text, so that phrases match what readers see. */
const moveLinkTargets = (text: string): string => [text.replace(markdownLink, '$1'), ...Array.from(text.matchAll(markdownLink), (link) => link[2])].join('\n');
const innerMarkup = new RegExp(`(?<=[${unspaced}])(?:[*\`]|~~)+(?=[${unspaced}])`, 'gu');
const normalizeText = (text: string): string => moveLinkTargets(text.replace(/<@[^\s<>]+>|™/g, ' ').normalize('NFKC')).replace(innerMarkup, '');
const foldWord = (word: string): string => foldSpelling(word.replaceAll(',', ''));
const isHash = (word: string): boolean => word.length >= minHashLength && /^\d*[a-f][\da-f]*$/.test(word);

function splitTokens(text: string): Token[] {
  return [...text.matchAll(tokenPattern)].map(({ 0: written, 1: run, index }) => ({ written, start: index, end: index + written.length, isRun: Boolean(run) }));
}

/** Returns the words that have hyphens or apostrophes, folded and spelled without them. */
function listJoinedForms(text: string, tokens: readonly Token[]): Token[] {
  let first = 0;
  return tokens.flatMap(({ end, isRun }, i) => {
    const next = tokens[i + 1];
    if (next && !isRun && !next.isRun && /^[-\u2010\u2212\u05be\u200c\u00b7\u2027\u05f3\u05f4\u2018"]$/.test(text.slice(end, next.start))) return [];
    const words = tokens.slice(first, i + 1);
    first = i + 1;
    if (isRun || words.length > maxJoinedWords) return [];
    const folded = words.map((word) => foldWord(word.written)).join('-');
    const written = folded.replace(/['-]/g, '');
    const changesMeaning = /'(?:d|ll)$/.test(folded) || (/\d-\d/.test(folded) && written.length < minJoinedNumber);
    if (written === folded || changesMeaning) return [];
    const bare = words.length > 1 ? listBareForms(folded.replaceAll('-', '')) : [];
    return [written, ...bare].map((form) => ({ written: form, start: words[0]!.start, end, isRun }));
  });
}

/** Whether a token is a Korean particle attached to a word of another script. After a number, some are units. */
function isKoreanParticle({ written, start }: Token, previous?: Token): boolean {
  if (!previous || previous.isRun || previous.end !== start) return false;
  return koreanParticles.includes(written) || (/^[이가의와과도로만]$/.test(written) && /[^\d,]/.test(previous.written));
}

/** Returns the sequences of adjacent terms: phrases, and words that punctuation joins. */
function parseClauses(query: string): Clause[] {
  return query.split('"').flatMap((part, i) => {
    const clauses: Term[][] = [];
    const tokens = splitTokens(part);
    for (const [position, token] of tokens.entries()) {
      const term = { ...token, exact: i % 2 === 1, prefix: part[token.end] === '*', substitutes: listSubstitutes(token.written, part.slice(token.end)) };
      const previous = tokens[position - 1];
      const isJoined = previous && (term.exact || (!previous.isRun && !term.isRun && /^[^\s,;、。]+$/.test(part.slice(previous.end, term.start))));
      if (isJoined) clauses.at(-1)!.push(term);
      else if (!isKoreanParticle(token, previous)) clauses.push([term]);
    }
    const forms = listJoinedForms(part, tokens);
    return clauses.map((terms) => ({ terms, joined: forms.find(({ start, end }) => start === terms[0]!.start && end === terms.at(-1)!.end)?.written }));
  });
}

function compileSpelling(wanted: string, { exact, prefix }: Term): (written: string) => boolean {
  const impliesPrefix = !exact && /^[\p{L}\p{Nd}]/u.test(wanted) && wanted.length >= (/^\d+$/.test(wanted) ? minHashLength : minPrefixLength);
  const isContinuation = (form: string): boolean =>
    form.startsWith(wanted) && (prefix || (impliesPrefix && (isHash(form) || !/^\d\d/.test(form.slice(wanted.length - 1)))));
  return (written) => {
    const folded = foldWord(written);
    if ([folded, ...listBareForms(folded), ...listDigraphForms(written)].some((form) => form === wanted || isContinuation(form))) return true;
    if (!folded.includes(wanted) || (isHash(folded) && !/^[a-f]+\d+$/.test(folded))) return false;
    const parts = written.split(partBoundary).map(foldWord);
    const isWanted = (part: string): boolean => part === wanted || part.replace(/^0+(?=[1-9]\d\d)/, '') === wanted;
    return parts.some((part, i) => (!exact && isWanted(part)) || isContinuation(parts.slice(i).join('')));
  };
}

function compileWord(term: Term): (token: Token) => Span[] {
  const spellings = [foldWord(term.written), ...(term.exact ? [] : term.substitutes)].map((wanted) => compileSpelling(wanted, term));
  return ({ written, start, end, isRun }) => (!isRun && spellings.some((matches) => matches(written)) ? [[start, end]] : []);
}

function compileRun({ written, exact, prefix }: Term, fromStart: boolean, toEnd: boolean): (token: Token) => Span[] {
  const wanted = foldRun(written).folded; // it has no ASCII but digits, and so no syntax of a pattern
  const pattern = new RegExp((fromStart ? '^' : '') + (exact ? wanted : buildVariantPattern(wanted)) + (toEnd && !prefix ? '$' : ''), 'gu');
  return (token) => {
    if (!token.isRun) return [];
    const { folded, offsets } = foldRun(token.written);
    return [...folded.matchAll(pattern)].map(({ 0: found, index }) => [token.start + offsets[index]!, token.start + offsets[index + found.length]!]);
  };
}

function compileClause(terms: readonly Term[]): (text: string, tokens: readonly Token[]) => string[] {
  const finders = terms.map((term, i) => (term.isRun ? compileRun(term, i > 0, i < terms.length - 1) : compileWord(term)));
  return (text, tokens) => tokens.slice(terms.length - 1).flatMap((_, position) => {
    const found: Span[] = [];
    for (const [i, findSpans] of finders.entries()) {
      const spans = findSpans(tokens[position + i]!);
      if (!spans[0]) return [];
      // A phrase is one match, unless what is between its words could be Markdown.
      if (i > 0 && /^[ ._/:@-]?$/.test(text.slice(found.at(-1)![1], spans[0][0]))) found.push([found.pop()![0], spans[0][1]]);
      else found.push(...spans);
    }
    return found.map((span) => text.slice(...span));
  });
}

/** Returns the words and joined forms of a text that spell a clause, or its plural, with other hyphens or apostrophes. */
function findJoined({ terms, joined }: Clause, tokens: readonly Token[], forms: readonly Token[]): Token[] {
  const first = terms[0]!;
  if (first.exact || (!joined && terms.length > 1)) return [];
  const wanted = joined ?? foldWord(first.written);
  return (joined ? [...forms, ...tokens] : forms).filter(({ written }) => [wanted, `${wanted}s`].includes(foldWord(written)));
}

// A quotation mark before the last letter of a Hebrew word stands for a gershayim.
const hebrewAcronym = /(?<=\p{sc=Hebrew})"(?=\p{sc=Hebrew}(?:ים|ות|ית)?(?!\p{sc=Hebrew}))/gu;
const isExclusion = (field: string): boolean => /^-[\p{L}\p{So}"@:]/u.test(field);

/** Normalizes a query, and splits it at the spaces outside quotation marks. */
export function splitFields(query: string): string[] {
  return normalizeText(query).replace(/[“”„]/g, '"').replace(hebrewAcronym, '\u05f4').match(/(?:"[^"]*"?|[^\s"])+/g) ?? [];
}

/** An AND between two fields means the same as a space. One that lacks an operand is a word. */
export const isAndOperator = (field: string, i: number, fields: readonly string[]): boolean => field === 'AND' && i > 0 && i < fields.length - 1;

/** An OR that lacks an operand is a word. */
function splitAlternatives(fields: readonly string[]): string[] {
  const alternatives: string[][] = [[]];
  for (const [i, field] of fields.entries()) {
    if (field === 'OR' && alternatives.at(-1)!.length > 0 && i < fields.length - 1) alternatives.push([]);
    else alternatives.at(-1)!.push(field);
  }
  return alternatives.map((words) => words.join(' '));
}

type Conjunction = (Clause & { findMatches: ReturnType<typeof compileClause> })[];

function compileConjunctions(texts: readonly string[]): Conjunction[] {
  return texts.map((text) => parseClauses(text).map((clause) => ({ ...clause, findMatches: compileClause(clause.terms) }))).filter(({ length }) => length > 0);
}

/** Compiles a query to a function that returns the matching parts of a text, or null if it does not match. */
export function compileQuery(query: string): (text: string) => string[] | null {
  const fields = splitFields(query).filter((field, i, all) => !isAndOperator(field, i, all));
  const exclusions = compileConjunctions(fields.filter(isExclusion));
  const alternatives = compileConjunctions(splitAlternatives(fields.filter((field) => !isExclusion(field))));
  const matchesAll = alternatives.length === 0 && (exclusions.length > 0 || fields.join() === '*');
  return (written) => {
    const text = normalizeText(written);
    const tokens = splitTokens(text);
    const forms = listJoinedForms(text, tokens);
    const findAll = (clauses: Conjunction): string[] => {
      const found = clauses.map((clause) =>
        clause.findMatches(text, tokens).concat(findJoined(clause, tokens, forms).map(({ start, end }) => text.slice(start, end))));
      return found.every((matches) => matches.length > 0) ? found.flat() : [];
    };
    const matches = [...new Set(alternatives.flatMap(findAll))];
    return (matchesAll || matches.length > 0) && exclusions.flatMap(findAll).length === 0 ? matches : null;
  };
}
