import { expect, test } from 'vitest';
import { pieces } from './links';

const links = (text: string) => pieces(text).flatMap((p) => p.href ?? []);

test('nothing that was written is lost', () => {
  for (const text of ['', 'x', 'see https://a.example/b?c=d#e, then (https://b.example).', '\nhttp://a.example\n']) {
    expect(pieces(text).map((p) => p.text).join('')).toBe(text);
  }
});

test('addresses end before the punctuation around them', () => {
  expect(links('See https://a.example/b.')).toEqual(['https://a.example/b']);
  expect(links('(https://a.example/x_(y)), and http://b.example!')).toEqual(['https://a.example/x_(y)', 'http://b.example']);
  expect(links('資料はhttps://a.example/表です')).toEqual(['https://a.example/']);
  expect(links('<a href="https://a.example/">')).toEqual(['https://a.example/']);
});

test('only pages of the web are links', () => {
  expect(links('javascript:alert(1) data:text/html,x file:///etc/passwd //a.example ftp://a.example https://')).toEqual([]);
  expect(links('https://аpple.example')).toEqual([]); // a Cyrillic а
});
