import { expect, test } from 'vitest';
import { applyPatch } from './vite.patch.ts';

const patch = `A reason.

--- a/f
+++ b/f
@@ -1,2 +1,3 @@
 a
+x
 b
@@ -4,2 +5 @@
-d
 e

- Another reason.

--- a/f
+++ b/f
@@ -2 +2 @@
-x
+y
`;

test('diffs apply one after the other', () => {
  expect(applyPatch(patch, () => 'a\nb\nc\nd\ne\n')).toEqual(new Map([['f', 'a\ny\nb\nc\ne\n']]));
});

test.each(['a\nb\nc\nD\ne\n', 'a\nb\nc\nd\nE\n', 'new\na\nb\nc\nd\ne\n', 'a\nb\nc\nd'])('a patch does not apply to %j', (content) => {
  expect(() => applyPatch(patch, () => content)).toThrow('does not apply');
});

test.each([[' b\n', ' b\n+z\n'], ['+x\n', ''], ['@@ -2 +2 @@', '@@ 2 @@']])('a patch with %j replaced by %j is refused', (text, replacement) => {
  expect(() => applyPatch(patch.replace(text, replacement), () => 'a\nb\nc\nd\ne\n')).toThrow(/length|header/);
});
