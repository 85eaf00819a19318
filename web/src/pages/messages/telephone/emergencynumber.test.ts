import { expect, test } from 'vitest';
import { classifyEmergency } from './emergencynumber';

test.each([
  ['911', '(', 'de', 'known'],
  ['9112#', '^$', 'en-US', 'known'],
  ['186119', '.*', 'ja', 'known'],
  ['999', '.*', 'en-GB', 'known'],
  ['119', '.*', 'en-US', 'claimed'],
  ['+12025550911', '.*', 'ja', 'claimed'],
  ['119', '^911$', 'ja', undefined],
])('classifyEmergency reads %s with the pattern %s in %s', (number, pattern, locale, kind) => {
  expect(classifyEmergency(number, pattern, [locale])).toBe(kind);
});
