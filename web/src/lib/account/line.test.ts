import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { kind } from './channel';
import { Asking } from './line';
import type { Answer } from './line';
import { der } from './testing/certificates';
import { FakeService } from './testing/service';
import type { Respond } from './testing/service';

const later = Date.UTC(2030, 0, 1);
beforeEach(() => vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: later }));
afterEach(() => vi.useRealTimers());

function between(respond: Respond) {
  const service = new FakeService('identity', respond);
  const trust = { service: 'identity', domain: 'example.org', roots: [der('root')] } as const;
  const asking = new Asking({ url: 'wss://a/identity/example.org', protocol: 'p', id: 'id', trust, connect: service.connect });
  return { service, asking };
}

const echo: Respond = (text) => ({ id: text['id'], said: text['say'] });

test('answers find their questions, in whatever order they come', async () => {
  let first: Answer | null = null;
  const { asking, service } = between(async (text) => {
    if (text['say'] !== 'a') return echo(text, { binding: new Uint8Array() });
    first = { id: text['id'], said: 'a' };
    return null;
  });
  const a = asking.ask({ id: '1', say: 'a' }, false);
  expect(await asking.ask({ id: '2', say: 'b' }, false)).toMatchObject({ said: 'b' });
  expect(first).not.toBeNull();
  service.cut();
  await expect(a).rejects.toMatchObject({ code: 'interrupted' });
  expect(service.connections).toEqual(['wss://a/identity/example.org p']);
});

test('a question that may be asked again survives the end of its line', async () => {
  let lost = 1;
  const { asking, service } = between((text, session) => {
    if (lost-- <= 0) return echo(text, session);
    service.cut();
    return null;
  });
  expect(await asking.ask({ id: '1', say: 'a' }, true)).toMatchObject({ said: 'a' });
  expect(service.connections.length).toBe(2);
  lost = 1;
  await expect(asking.ask({ id: '2', say: 'b' }, false)).rejects.toMatchObject({ code: 'interrupted' });
});

test('an untrusted certificate is accepted only once the fetched roots have it', async () => {
  const service = new FakeService('kms', echo);
  const fetchRoots = vi.fn(async () => [der('root')]).mockResolvedValueOnce([]);
  const trust = { service: 'kms', domain: 'example.org', roots: [] } as const;
  const asking = new Asking({ url: 'wss://a/kms/example.org', protocol: 'p', id: 'id', trust, fetchRoots, connect: service.connect });
  await expect(asking.ask({ id: '1', say: 'a' }, false)).rejects.toMatchObject({ code: 'untrusted' });
  expect(await asking.ask({ id: '2', say: 'b' }, false)).toMatchObject({ said: 'b' });
  service.cut();
  service.renew();
  expect(await asking.ask({ id: '3', say: 'c' }, true)).toMatchObject({ said: 'c' });
  expect(fetchRoots).toHaveBeenCalledTimes(2);
});

test('a service that has new keys is asked for them', async () => {
  const { asking, service } = between(echo);
  await asking.ask({ id: '1', say: 'a' }, false);
  service.cut();
  service.renew();
  expect(await asking.ask({ id: '2', say: 'b' }, true)).toMatchObject({ said: 'b' });
});

test.each([
  ['changes an answer', (f: Uint8Array, toService: boolean) => { if (!toService && f[0] === kind.data) f[40]! ^= 1; }],
  ['changes a question', (f: Uint8Array, toService: boolean) => { if (toService && f[0] === kind.data) f[40]! ^= 1; }],
  ['changes the handshake', (f: Uint8Array) => { if (f[0] === kind.accept) f[60]! ^= 1; }],
  ['changes the identity', (f: Uint8Array) => { if (f[0] === kind.identity) f[60]! ^= 1; }],
])('a relay that %s gets nothing through', async (_, interfere) => {
  const heard: unknown[] = [];
  const { asking, service } = between((text, session) => { heard.push(text['say']); return echo(text, session); });
  service.relay = (frame, toService) => { interfere(frame, toService); return frame; };
  await expect(asking.ask({ id: '1', say: 'a' }, false)).rejects.toThrow();
  expect(heard.length).toBeLessThanOrEqual(1);
});

test('a silent service is given up, and a silent line closed', async () => {
  let ignored = false;
  const { asking, service } = between((text, session) => {
    if (text['say'] !== 'a') return echo(text, session);
    ignored = true;
    return null;
  });
  const lost = expect(asking.ask({ id: '1', say: 'a' }, true)).rejects.toMatchObject({ code: 'network' });
  await vi.waitFor(() => expect(ignored).toBe(true), { timeout: 15_000 });
  await vi.advanceTimersByTimeAsync(20_000);
  await lost;

  await asking.ask({ id: '2', say: 'b' }, false);
  const lines = service.connections.length;
  expect(lines).toBe(2); // the silent connection was replaced
  await vi.advanceTimersByTimeAsync(50_000);
  await asking.ask({ id: '3', say: 'b' }, false);
  expect(service.connections.length).toBe(lines);
  await vi.advanceTimersByTimeAsync(61_000);
  await asking.ask({ id: '4', say: 'b' }, false);
  expect(service.connections.length).toBe(lines + 1);
});
