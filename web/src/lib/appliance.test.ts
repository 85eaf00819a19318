import { afterEach, expect, test, vi } from 'vitest';
import { isForeignLink, localizeLink } from './appliance';

const remote = 'https://meet.example.org';

afterEach(() => vi.unstubAllGlobals());

test.each([
  'https://meet.example.org', 'https://MEET.example.org:443', 'https://meet.example.org.', 'http://meet.example.org', 'https://user@meet%2Eexample.org',
])('a link to %s opens in the local client', (origin) => {
  vi.stubGlobal('location', { origin: 'http://localhost:8470' });
  expect(localizeLink(`${origin}/m/room?at=1#e2ee=required`, remote)).toBe('http://localhost:8470/m/room?at=1#e2ee=required');
});

test.each([
  'https://meet.example.org:8443/', 'http://meet.example.org:8080/', 'https://meet.example.org.example.com/', 'ftp://meet.example.org/', 'room',
])('%s is left as it is', (href) => {
  expect(localizeLink(href, remote)).toBe(href);
});

test.each([
  ['https://other.example/m/room', true], ['other.example/m/room', true], ['Join: https://meet.example.org:8443/m/room', true],
  ['https://meet.example.org@other.example/m/room', true], ['https://meet.example.org/m/room', false], ['meet.example.org/m/room', false],
  ['Join: <https://meet.example.org/m/room>', false], ['http://localhost:8470/m/room', false], ['/m/room', false], ['room', false],
])('%s names another server: %s', (text, foreign) => {
  vi.stubGlobal('location', { host: 'localhost:8470' });
  expect(isForeignLink(text, remote)).toBe(foreign);
  expect(isForeignLink(text, '')).toBe(false);
});
