import { expect, test } from 'vitest';
import { cleanTitle } from './accountschedule';
import { isLoopbackHost } from '../../../lib/sharing';

test('a title loses its control characters and keeps joiners', () => {
  expect(cleanTitle(' a\t\r\nb\u202ec\u0085')).toBe('a bc');
  expect(cleanTitle('\u{1f469}\u200d\u{1f4bb}')).toBe('\u{1f469}\u200d\u{1f4bb}');
});

test('only names of this machine need another address', () => {
  expect(['localhost', 'meet.localhost', '127.0.0.1', '127.1.2.3', '[::1]'].every(isLoopbackHost)).toBe(true);
  expect(['localhost.example', 'mylocalhost', '127.0.0.1.example', '192.168.1.2'].some(isLoopbackHost)).toBe(false);
});
