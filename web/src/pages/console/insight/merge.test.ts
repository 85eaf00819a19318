import { expect, test } from 'vitest';
import { readMerged } from './merge';
import type { Cursors, Positioned, ReadPage } from './merge';

/** A log that scans two records for each request. Zero is a record that does not match. */
function createLog(...times: number[]): ReadPage<Positioned> {
  return async (cursor) => {
    const from = Number(cursor);
    const entries = times.slice(from, from + 2).flatMap((time, i) => (time ? [{ at: new Date(time).toISOString(), cursor: String(from + i + 1) }] : []));
    return { entries, next: from + 2 < times.length ? String(from + 2) : '' };
  };
}

test.each([1, 2, 3, 8, 20])('pages of %i have every entry once, newest first', async (limit) => {
  const logs = { dense: createLog(9, 7, 5, 5, 1), sparse: createLog(0, 0, 0, 8, 0, 0, 5, 2, 0, 0), empty: createLog() };
  const times: number[] = [];
  let cursors: Cursors | undefined;
  do {
    const page = await readMerged(logs, cursors, limit);
    expect(page.entries).not.toHaveLength(0);
    times.push(...page.entries.map(({ at }) => Date.parse(at)));
    cursors = page.next;
  } while (cursors);
  expect(times).toEqual([9, 8, 7, 5, 5, 5, 2, 1]);
});

test('a log that fails is reported, and does not hide the others', async () => {
  const page = await readMerged({ up: createLog(2, 1), down: () => Promise.reject(new Error('sealed')) }, undefined, 1);
  expect([page.entries.length, [...page.failures.keys()], page.next]).toEqual([1, ['down'], { up: '1', down: '' }]);
});
