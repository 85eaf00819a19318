import { expect, test } from 'vitest';
import { Namesakes } from './namesakes';

test.each([
  ['Alice Moreau', 'alice moreau.', true], ['Alice', 'AIice', true], ['Alice', 'Ａｌｉｃｅ', true], ['Alice', 'Alice\u3164', true],
  ['Coco', '\u0421\u043e\u0441\u043e', true], ['山田 太郎', '山田太郎', true], ['Alice', 'Alicia', false], ['ハナ', 'バナ', false],
])('%s beside %s is ambiguous: %s', (first, second, want) => {
  const names = new Namesakes();
  names.add('1', first);
  names.add('1', first);
  names.add('2', second);
  expect([names.isAmbiguous(first), names.isAmbiguous(second)]).toEqual([want, want]);
});

test.each([
  ['\u3164', true], ['\u0410lice', true], ['Alice  Moreau', true], ['Ali\ufe00ce', true], ['Alice (alice@example.org)', true],
  ['Алиса', false], ['Zoë ❤️', false], ['葛\u{e0100}城 Ken', false],
])('%s alone is ambiguous: %s', (name, want) => {
  expect(new Namesakes().isAmbiguous(name)).toBe(want);
});
