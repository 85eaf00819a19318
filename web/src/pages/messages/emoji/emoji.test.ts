import { expect, test } from 'vitest';
import { commonEmoji } from '../../../ui/text/messaging';
import { findByCode, listRecent, searchEmoji } from './catalog';
import { findTypedCode } from './codes';

test.each([['Thumbs up', '👍'], [':tada:', '🎉'], ['ねこ', '🐈'], ['ﾈｺ', '🐈'], ['寿司', '🍣'], ['ｓｕｓｈｉ', '🍣']])('%s finds %s first', (query, text) => {
  expect(searchEmoji(query)[0]?.text).toBe(text);
});

test('the catalog spells emoji as stored reactions do', () => {
  expect(listRecent().map(({ text }) => text)).toEqual(commonEmoji);
  expect(findByCode('handshake')?.tones).toEqual(['🤝🏻', '🤝🏼', '🤝🏽', '🤝🏾', '🤝🏿']);
});

test.each(['12:100:', 'root:x:', 'std::map', 'fe80::a:', ':p', ':-p', 'listen :80', '担当:sato', '`a :tada:', '```\n:tada:'])('%j has no code', (text) => {
  expect(findTypedCode(text, text.length)).toBeNull();
});
