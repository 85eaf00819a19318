import { expect, test } from 'vitest';
import { isEqual } from './memo';

test('plain data is compared by content', () => {
  const data = { list: [1, { text: 'a' }], date: new Date(5), invalid: new Date(NaN), none: null };
  expect(isEqual(data, structuredClone(data))).toBe(true);
});

test.each<[unknown, unknown]>([
  [[1], [1, 2]], [[], {}], [null, {}], [{ a: undefined }, { b: undefined }], [{ a: [1] }, { a: [2] }], [new Date(1), new Date(2)], [new Map(), new Map([[1, 2]])],
])('%o differs from %o', (a, b) => {
  expect([isEqual(a, b), isEqual(b, a)]).toEqual([false, false]);
});
