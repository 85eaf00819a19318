// Further spellings of a word, as in feature/messaging/terms/variants.go.

import { foldSpelling, proclitics } from './folding';

const minBareLength = 3;
const contraction = /^(?:[stdm]|ll|re|ve|)$/;
const leadingArticle = /^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(?=..)|ال(?=...))/u;

/** Returns a folded word without what may be attached to it, such as an elided article. */
export function listBareForms(folded: string): string[] {
  const [head = '', ...pieces] = folded.split("'");
  const tail = pieces.join("'");
  if (pieces.length > 0) return [head.length > 1 && tail !== 't' ? head : '', tail, ...pieces].filter((form) => !contraction.test(form));
  const forms = [folded];
  for (const proclitic of proclitics) {
    const rest = forms.at(-1)!;
    if (rest.startsWith(proclitic) && rest.length > minBareLength) forms.push(rest.slice(proclitic.length));
  }
  return forms.slice(1);
}

/** Returns mueller for Müller. */
export function listDigraphForms(written: string): string[] {
  const lower = written.toLowerCase();
  const expanded = lower.replace(/[äöüø]/g, '$&e').replace(/å/g, 'aa');
  return expanded === lower ? [] : [foldSpelling(expanded)];
}

/** Returns the words that an unquoted word of a query also searches for. `rest` is the text after it. */
export function listSubstitutes(written: string, rest: string): string[] {
  const folded = foldSpelling(written);
  const bare = /^v\d+$/.test(folded) && /^\.\d/.test(rest) ? folded.slice(1) : folded.replace(leadingArticle, '');
  return listDigraphForms(written).concat(bare === folded ? [] : bare);
}
