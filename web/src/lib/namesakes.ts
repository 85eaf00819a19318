// Finds display names that a reader could take for one another.

const invisible = /[\p{Default_Ignorable_Code_Point}\s\u2800\u{1d159}]/gu;

/** Digits, and Latin, Cyrillic and Greek letters, by the letter that they resemble. */
const lookalikes = new Map(Object.entries({
  a: '\u0410\u0430\u0391\u03b1\u0251', b: '\u0412\u0432\u0392', c: '\u0421\u0441', d: '\u0501',
  e: '\u0415\u0435\u0395', g: '\u0261', h: '\u041d\u043d\u04bb\u0397', j: '\u0408\u0458',
  k: '\u041a\u043a\u039a\u03ba', l: '1Ii\u0131\u0406\u0456\u04c0\u04cf\u0399\u03b9|', m: '\u041c\u043c\u039c', n: '\u039d',
  o: '0\u041e\u043e\u039f\u03bf', p: '\u0420\u0440\u03a1\u03c1', s: '\u0405\u0455', t: '\u0422\u0442\u03a4',
  v: '\u03bd', x: '\u0425\u0445\u03a7', y: '\u0423\u0443\u03a5', z: '\u0396',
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
