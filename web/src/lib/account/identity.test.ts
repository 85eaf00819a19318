import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Identity } from './identity';
import { Asking } from './line';

const busy = { status: 503, body: { code: 'busy' } };
const queueFull = { status: 503, body: { code: 'busy', type: '/problems/password-queue' } };

beforeEach(() => vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Returns the body or the error code of a sign-in, and the seconds that it has taken. */
async function signIn(respond: (elapsedMs: number) => Awaited<ReturnType<Asking['ask']>>): Promise<[unknown, number]> {
  const start = Date.now();
  vi.spyOn(Asking.prototype, 'ask').mockImplementation(() => Promise.resolve(respond(Date.now() - start)));
  const outcome = new Identity({ domain: 'example.org', roots: [] }, 'https://a').request('POST', '/v1/session').catch(({ code }: { code: string }) => code);
  await vi.runAllTimersAsync();
  return [await outcome, (Date.now() - start) / 1000];
}

test('a sign-in waits for the queue of passwords for a minute, but not for an outage', async () => {
  expect(await signIn((ms) => (ms < 55_000 ? queueFull : { status: 200, body: 'session' }))).toEqual(['session', expect.closeTo(57, -1)]);
  expect(await signIn(() => queueFull)).toEqual(['busy', expect.closeTo(62, -1)]);
  expect(await signIn(() => busy)).toEqual(['busy', 0]);
});
