// Finds the web addresses in a text, in linear time.

export type Piece = { text: string; href?: string };

/** The scripts that are written without spaces around a word, for use in a character class. */
export const cjk = String.raw`\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\u30fc`;
export const linkStart = /(?<![a-z\d])https?:\/\//gi;

const label = String.raw`(?:(?![${cjk}])[\p{L}\p{M}\w-])+`;
const authority = new RegExp(String.raw`https?://(?:[\w.:%-]+@)?((?:(?:${label}|[${cjk}][${cjk}\w-]*)\.)*${label}|\[[\da-f:.]+\])(?::\d+)?`, 'iuy');
/** Beside ASCII letters in a host, any other script may imitate them. */
const lookalike = new RegExp(String.raw`[^!-~\xc0-\u017f${cjk}]`, 'u');
const terminator = /[\s\p{C}<>"`\xab\xbb\u201c-\u201e\u2026\u3001\u3002\uff01\uff0c\uff0e\uff1f]|\*\*|(?<=[!-.0-~])\p{Emoji_Presentation}/uy;
/** A full-width bracket after ASCII starts a remark. */
const remark = /(?<=[!-.0-~])[\uff08\u300c]/y;
/**
 * Where a Japanese sentence resumes: at a particle after ASCII, or at "desu", "ni arimasu", "ni narimasu",
 * or "o" and a verb of looking. More of a path or a file's extension after it shows that it does not.
 * "To wa", "ni yoru" and "ni okeru" are typical of page titles.
 */
const japaneseProse = new RegExp(`(?:${[
  /(?<=[!-~])\u3092|(?<=[a-zA-Z\d])(?!\u3068\u306f|\u306b\u3088\u308b|\u306b\u304a\u3051\u308b)(?:[\u3067\u306b\u306f\u304c\u3068\u3078\u3082]|\u304b\u3089)/,
  /\u3067\u3059|\u306b[\u3042\u306a]\u308a\u307e\u3059|\u3092(?:[\u3054\u304a]|[\u898b\u307f]\u3066|\u78ba\u8a8d|\u53c2\u7167|\u958b\u3044)/,
].map(({ source }) => source).join('|')})(?![^\\s:\\u3001\\u3002]{0,60}(?:/|\\.[a-z]))`, 'y');

const wholeLine = /(?<=^[ \t\u3000]{0,8})\S+(?=[ \t\u3000]*$)/my;
/** Japanese needs no space after an address. A sentence shows by its punctuation, "desu", "masu", "mashita", "kudasai" or a verb of looking. */
const sentenceSign = /[\u3001\u3002\uff01\uff1f]|\u3067\u3059|\u307e\u3059|\u307e\u3057\u305f|(?:\u304f\u3060|\u4e0b)\u3055\u3044|[\u3092\u3067]\u3054?(?:[\u898b\u307f]\u3066|\u958b\u3044\u3066|(?:\u78ba\u8a8d|\u53c2\u7167)(?:$|\u3057\u3066))/;

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

/** Returns the address that starts at an offset, without the sentence around it, or an empty string. */
export function readLink(text: string, start: number): string {
  const [origin = '', host = ''] = matchAt(authority, text, start) ?? [];
  if (host.length > 253 || !URL.canParse(origin) || (/[a-z]/i.test(host) && lookalike.test(host))) return '';
  let end = start + origin.length;
  if (!/[/?#]/.test(text.charAt(end))) return origin;
  const [line] = matchAt(wholeLine, text, start) ?? [];
  const endings = line && !sentenceSign.test(line) ? [terminator] : [terminator, remark, japaneseProse];
  for (let at = end, depth = 0; at < text.length && !endings.some((ending) => matchAt(ending, text, at));) {
    const character = String.fromCodePoint(text.codePointAt(at)!);
    if (/\p{Ps}/u.test(character)) depth++;
    else if (/\p{Pe}/u.test(character) && --depth < 0) break;
    at += character.length;
    if (!/[.,;:!?'\u2019]/.test(character)) end = at;
  }
  return text.slice(start, end);
}

/** Splits a text into addresses and the text between them. */
export function pieces(text: string): Piece[] {
  const list: Piece[] = [];
  let copied = 0;
  for (const { index } of text.matchAll(linkStart)) {
    const href = index < copied ? '' : readLink(text, index);
    if (!href) continue;
    if (index > copied) list.push({ text: text.slice(copied, index) });
    list.push({ text: href, href });
    copied = index + href.length;
  }
  if (copied < text.length || list.length === 0) list.push({ text: text.slice(copied) });
  return list;
}
