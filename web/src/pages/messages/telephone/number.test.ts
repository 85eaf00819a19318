import { expect, test } from 'vitest';
import { parseStatus } from './control';
import { parseDialString, withholdNumber } from './number';

test.each([
  ['\u202a+1 (202) 555‑0100\u202c', '+12025550100', ''],
  ['０３ー１２３４−５６７８', '0312345678', ''],
  ['+44 (0)20 7946 0000', '+442079460000', ''],
  ['tel:+1-202-555-0100;ext=12', '+12025550100', ',12'],
  ['201,, 12 34#', '201', ',,1234#'],
  [' first.last-1@example.com ', 'first.last-1@example.com', ''],
  [',1', '', ',1'],
])('parseDialString reads %s', (text, number, keys) => {
  expect(parseDialString(text)).toEqual({ number, keys });
});

test('withholdNumber prefixes only ordinary numbers', () => {
  expect(withholdNumber('+1 (202) 555-0100,1')).toBe('*67+12025550100,1');
  for (const text of ['911', '*67201', 'lobby', '1@example.com', '']) expect(withholdNumber(text)).toBe(text);
});

test('parseStatus validates each field', () => {
  for (const text of ['', 'null', '[]', '"ended"', '{"state":"parked"}']) expect(parseStatus(text)).toBeNull();
  expect(parseStatus('{"state":"connected","name":"A\\u202eB","number":{},"verified":"yes"}')?.party).toEqual({ name: 'AB', number: '', verified: false });
});
