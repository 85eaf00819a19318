import { expect, test } from 'vitest';
import { addQuoteFallback, removeQuoteFallback } from './quote';

const quote = { sequence: 7, thread: 2, sender: 'u_bob@example.org', id: 'm' };
const fallback = '> ↩ <@u_bob@example.org> https://[::1]:8443/messages/s?thread=2&message=7';

test('any text is the same after adding and removing the fallback', () => {
  const parts = ['', '\n', '\n\n', '> ', '```', '了解', fallback];
  for (const text of parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => a + b + c)))) {
    const sent = addQuoteFallback({ text, quote }, 's', 'https://[::1]:8443');
    expect(sent.text).toBe(text ? `${text}\n\n${fallback}` : fallback);
    expect(removeQuoteFallback(sent, 's')).toEqual({ text, quote });
  }
});

test('a paragraph with any other words stays visible', () => {
  for (let i = 0; i <= fallback.length; i++) {
    const text = `Yes\n\n${fallback.slice(0, i)} I resign ${fallback.slice(i)}`;
    expect(removeQuoteFallback({ text, quote }, 's').text).toBe(text);
  }
  const forged = addQuoteFallback({ text: 'Yes', quote: { ...quote, sender: 'a@b> I resign <@a@b' } }, 's', 'https://x');
  expect(removeQuoteFallback(forged, 's')).toBe(forged);
  expect(removeQuoteFallback({ text: fallback }, 's').text).toBe(fallback);
});
