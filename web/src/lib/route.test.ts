import { beforeEach, expect, test, vi } from 'vitest';
import { calendarOf, codeOf, hostLinkOf, linkOf, parseRoute, roomOf } from './route';

beforeEach(() => vi.stubGlobal('location', { origin: 'https://meet.example' }));

test('a code is found however it is typed', () => {
  for (const text of ['482-913-0564', ' 482 913 0564 ', '4829130564', '４８２　９１３ー０５６４', '482–913–0564']) expect(codeOf(text), text).toBe('4829130564');
  for (const text of ['', '482-913-056', 'k3j5a-qq2mz-7xw4c-ab2de-fghi2j', 'https://meet.example/m/4829130564']) expect(codeOf(text), text).toBe('');
  expect(roomOf('https://meet.example/m/k3j5a-qq2mz?at=x')).toBe('k3j5a-qq2mz');
});

test('a dated link says when the meeting is', () => {
  const when = { at: Date.UTC(2026, 11, 20, 10, 30), minutes: 45 };
  const link = new URL(linkOf('k3j5a', when));
  expect(parseRoute(link)).toMatchObject({ room: 'k3j5a', when });
  expect(calendarOf('k3j5a', when, 'a & b', '')).toContain('title=a+%26+b');
  for (const query of ['', '?at=soon', '?at=2026-12-20T10:30:00Z&for=0']) expect(parseRoute(new URL(`https://x/m/k3j5a${query}`)).when).toBeNull();
});

test('a link makes a host by what no server sees', () => {
  const link = new URL(hostLinkOf('k3j5a', 'st1.a-b.c_d'));
  expect(link.search).toBe('');
  expect(parseRoute(link).host).toBe('st1.a-b.c_d');
  expect(parseRoute(new URL('https://x/watch/k3j5a#host=st1.a.b')).host).toBe('');
});
