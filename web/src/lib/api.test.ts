import { afterEach, expect, test, vi } from 'vitest';
import { authorizeBy, call } from './api';

afterEach(() => vi.unstubAllGlobals());

/** Answers the next requests, and returns the credentials that they carry. */
function answer(...responses: ResponseInit[]): string[] {
  const sent: string[] = [];
  authorizeBy(async (_method, _path, refused) => ({ authorization: refused ? refused.nonce || 'refreshed' : 'old' }));
  vi.stubGlobal('fetch', async (_: string, { headers }: RequestInit) => {
    sent.push(new Headers(headers).get('authorization') ?? 'guest');
    return new Response('{}', responses.shift());
  });
  return sent;
}

const refused = { status: 401 };
const cutOff = { status: 503, headers: { 'sotto-cut-off': '?1' } };

test('a request is repeated once with a new token and once with a nonce', async () => {
  const sent = answer(refused, { status: 401, headers: { 'dpop-nonce': 'nonce' } }, refused);
  await expect(call('GET', '/')).rejects.toMatchObject({ code: 'unauthorized' });
  expect(sent).toEqual(['old', 'refreshed', 'nonce']);
});

test('a site that cannot confirm the account is asked as a guest, and named as the cause of a refusal', async () => {
  const sent = answer(cutOff, {}, cutOff, refused);
  await call('GET', '/');
  expect(sent).toEqual(['old', 'guest']);
  await expect(call('GET', '/')).rejects.toMatchObject({ code: 'site_cut_off' });
});
