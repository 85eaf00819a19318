import { cjk } from '../../../lib/links';

/** A colon inside a word, a time or an address starts no code. */
const codeSyntax = new RegExp(String.raw`(?<![!-~]):([a-z\d_+-]{1,60})(:?)$|(?<!\S)[:\uff1a]([${cjk}]{1,20})$`, 'u');

export interface TypedCode {
  readonly start: number;
  readonly query: string;
  /** Whether the second colon has been typed. */
  readonly isClosed: boolean;
}

/** Returns the emoji code that ends at the caret, unless the caret is inside backticks. */
export function findTypedCode(text: string, caret: number): TypedCode | null {
  const before = text.slice(0, caret);
  const match = codeSyntax.exec(before);
  if (!match || (before.match(/`+/g)?.length ?? 0) % 2 === 1) return null;
  const [, code, colon, japanese] = match;
  // Enter must still send an emoticon, a port number, or a value after a Japanese label.
  if (code && !colon && (!/^(?:[a-z].|[+-]1)/.test(code) || /\p{L}/u.test(before.charAt(match.index - 1)))) return null;
  return { start: match.index, query: code ?? japanese ?? '', isClosed: Boolean(colon) };
}
