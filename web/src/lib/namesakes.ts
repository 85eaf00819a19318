// Finds display names that a reader could take for one another.

const invisible = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu;

/** Digits, and Latin, Cyrillic and Greek letters, by the letter that they resemble. */
const lookalikes = new Map(Object.entries({
  a: 'АаΑαɑ', b: 'ВвΒ', c: 'Сс', d: 'ԁ', e: 'ЕеΕ', g: 'ɡ', h: 'НнһΗ', j: 'Јј', k: 'КкΚκ', l: '1IiıІіӀӏΙι|', m: 'МмΜ', n: 'Ν',
  o: '0ОоΟο', p: 'РрΡρ', s: 'Ѕѕ', t: 'ТтΤ', v: 'ν', x: 'ХхΧ', y: 'УуΥ', z: 'Ζ',
}).flatMap(([letter, others]) => [...others].map((other) => [other, letter] as const)));

/** Returns one text for names that differ only in case, width, spacing, accents, punctuation or common lookalikes. */
export function toSkeleton(name: string): string {
  const letters = name.normalize('NFKD').replace(invisible, '').replace(/[\u0300-\u036f\p{P}]/gu, '');
  return [...letters].map((letter) => lookalikes.get(letter) ?? letter).join('').toLowerCase();
}

/** Reports whether a name is invisible, or is written in a way that could imitate another name or its address. */
export function isMisleading(name: string): boolean {
  const mixesScripts = /\p{sc=Latin}/u.test(name) && /[\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Armenian}\p{sc=Cherokee}]/u.test(name);
  const hidesCharacters = /[\u115f\u1160\u2800\u3164\uffa0\u{1d159}]| {2}|(?:^|[\p{sc=Latin} ])\p{Default_Ignorable_Code_Point}/u.test(name);
  return mixesScripts || hidesCharacters || /@\S+\.\S/.test(name.normalize('NFKC')) || !toSkeleton(name);
}

/** Remembers who has appeared under each name. */
export class Namesakes {
  private readonly bearers = new Map<string, Set<string>>();

  add(id: string, name: string): void {
    const skeleton = toSkeleton(name);
    this.bearers.set(skeleton, (this.bearers.get(skeleton) ?? new Set<string>()).add(id));
  }

  isAmbiguous(name: string): boolean {
    return (this.bearers.get(toSkeleton(name))?.size ?? 0) > 1 || isMisleading(name);
  }
}
