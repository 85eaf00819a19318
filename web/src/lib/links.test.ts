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
  expect(links('資料はhttps://a.example/表です')).toEqual(['https://a.example/表']);
  expect(links('<a href="https://a.example/">')).toEqual(['https://a.example/']);
});

test.each([
  ['', 'https://wiki.example.org/設計/議事録', 'を見てください'], ['「', 'https://a.example/時をかける少女', '」'], ['（', 'https://a.example/資料（案）.pdf', '）。'],
  ['', 'https://a.example/2026はじめに/【重要】?q=東京#概要', '、'], ['', 'https://a.example/pull/12', 'で確認'], ['', 'https://a.example', 'とb.example'],
  ['', 'https://a.example/wiki/Gitとは', ''],
  ['', 'https://a.example/FAQ/VPNに接続できない', ''], ['手順\n', 'https://a.example/開発/Slackとの連携', ' \n以上'], ['', 'https://a.example/2026（案）.xlsx', ''],
  ['', 'https://a.example/files', 'に置きました'], ['資料 ', 'https://a.example/files', '（社内用）'],
  ['„', 'https://de.example.org/wiki/Übersicht_Größen', '“'], ["'", "https://a.example/L'Oréal", "'"], ['', 'https://a.example/𠮷', '\u202egpj'],
  ['', 'https://日本語.example/', ''], ['', 'https://münchen.example:8443', '.'], ['', 'https://пример.испытание/путь', ''], ['[', 'http://[::1]/a[0]', ']'],
])('the address in %s%s%s is whole', (before, address, after) => {
  expect(links(before + address + after)).toEqual([address]);
});

test('only pages of the web are links', () => {
  expect(links('javascript:alert(1) data:text/html,x file:///etc/passwd //a.example ftp://a.example https://')).toEqual([]);
  expect(links('https://аpple.example')).toEqual([]); // a Cyrillic а
});
