import { afterEach, expect, test, vi } from 'vitest';
import { Failure, authorizeBy, call, selectTextCode } from './api';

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

test('a refusal keeps its cause and its subject', async () => {
  const error = { code: 'misdirected', message: 'reworded', cause: 'misdirected', subject: 'https://meet.example.org' };
  vi.stubGlobal('fetch', () => Promise.resolve(Response.json({ error }, { status: 403 })));
  await expect(call('GET', '/', undefined, 'token')).rejects.toMatchObject({ ...error, problem: 'misdirected https://meet.example.org' });
});

test.each([
  ['contact-rule', 'contact_rule'],
  ['e2ee-required', 'e2ee_required'],
  ['of-a-later-version', 'forbidden'],
  ['', 'forbidden'],
])('the cause "%s" selects the text %s', (cause, code) => {
  expect(selectTextCode(new Failure('forbidden', 'a contact rule of a separates b and c', 0, cause), (key) => key === 'contact_rule')).toBe(code);
});
