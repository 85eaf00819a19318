// Finds the addresses in what people write. Pure.
//
// An address is plain ASCII, so that a letter that only looks like another one
// cannot lead elsewhere, and ends before the punctuation of the sentence around it.

export type Piece = { text: string; href?: string };

const address = /\bhttps?:\/\/[\x21\x23-\x26\x28-\x3b\x3d\x3f-\x5f\x61-\x7e]+/gi;

export function pieces(text: string): Piece[] {
  const list: Piece[] = [];
  let at = 0;
  for (const match of text.matchAll(address)) {
    const found = trimmed(match[0]);
    if (!URL.canParse(found)) continue;
    if (match.index > at) list.push({ text: text.slice(at, match.index) });
    list.push({ text: found, href: found });
    at = match.index + found.length;
  }
  if (at < text.length || list.length === 0) list.push({ text: text.slice(at) });
  return list;
}

function trimmed(found: string): string {
  let url = found.replace(/[.,;:!?]+$/, '');
  // A bracket that was opened before the address closes behind it.
  while (url.endsWith(')') && url.split(')').length > url.split('(').length) url = url.slice(0, -1).replace(/[.,;:!?]+$/, '');
  return url;
}
