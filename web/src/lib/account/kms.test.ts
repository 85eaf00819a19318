// The client of the key service against the texts that kms/wire has written down.

import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { fromBase64 } from './bytes';
import { newDevice } from './device';
import { Kms } from './kms';
import type { Answer } from './line';
import { der } from './testing/certificates';
import { FakeService } from './testing/service';

beforeEach(() => vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2030, 0, 1) }));
afterEach(() => vi.useRealTimers());

const golden = (name: string) => JSON.parse(readFileSync(new URL(`../../../../kms/wire/testdata/${name}.json`, import.meta.url), 'utf8')) as Answer;
const host = 'kms://example.org';
const one = '52000000-0000-4000-8000-000000000001';
const key = `${host}/keys/${one}`;
const resource = `${host}/resources/${one}`;

/** A client, and a service that answers with what is next, or with what was said about sessions. */
async function between(...answers: (string | Answer)[]) {
  const asked: Record<string, unknown>[] = [];
  let token = 'st1.abc.def';
  const withdrawn = new Set<string>();
  const service = new FakeService('kms', async (text, { binding }) => {
    const { requestId, ...said } = text as Record<string, unknown>;
    const uri = String(said['uri']);
    asked.push({ ...said, uri: uri.startsWith('/') ? host + uri : uri });
    if (said['method'] === 'create' && uri === '/session') {
      // §4: the signature is over this session, by the key that comes with it.
      const { bearer, jwk, signature } = (said['client'] as { credential: { bearer: string; jwk: JsonWebKey; signature: string } }).credential;
      const verifier = await crypto.subtle.importKey('jwk', jwk, 'Ed25519', false, ['verify']);
      const message = new Uint8Array([...new TextEncoder().encode('sotto kms 1 client\0'), ...binding]);
      const good = await crypto.subtle.verify('Ed25519', verifier, fromBase64(signature), message);
      return { ...(good && !withdrawn.has(bearer) ? golden('response-session') : golden('response-refusal')), requestId };
    }
    if (uri === '/session') return { ...golden('response-session'), status: 200, requestId };
    const next = answers.shift()!;
    return { ...(typeof next === 'string' ? golden(next) : next), requestId };
  });
  const caller = { id: 'phone', device: await newDevice(), token: async (refused?: string) => (refused === token ? token += '2' : token) };
  const kms = new Kms({ domain: 'example.org', roots: [der('root')] }, 'https://a', caller, service.connect);
  return { kms, asked, service, withdrawn, renew: (fresh: string) => { token = fresh; } };
}

test('requests are those of the protocol', async () => {
  const calls: [string, string, (kms: Kms) => Promise<unknown>][] = [
    ['create-keys', 'keys', (kms) => kms.createKeys(2)],
    ['create-bound', 'keys', (kms) => kms.createKeys(1, resource)],
    ['key', 'key', (kms) => kms.key(key)],
    ['bind', 'key', (kms) => kms.bindKey(key, resource)],
    ['create-empty', 'resource', (kms) => kms.createResource({})],
    ['create-resource', 'resource', (kms) => kms.createResource({
      count: 1, keyUris: [key, key.replace(/1$/, '2')], authIds: ['u_bob', '群'], moderatorIds: ['u_"carol"'], moderated: true,
    })],
    ['resource', 'resource', (kms) => kms.resource(resource)],
    ['resource-keys', 'keys', (kms) => kms.resourceKeys(resource, { count: 25, boundAfter: '2026-01-02T12:00:00Z', boundBefore: '2026-01-02T12:01:00Z' })],
    ['authorize', 'authorizations', (kms) => kms.authorize(resource, ['u_dan'], 'moderator')],
    ['deauthorize', 'removed', (kms) => kms.deauthorize(`${host}/authorizations/${one}`)],
  ];
  const { kms, asked } = await between(...calls.map(([, response]) => `response-${response}`));
  for (const [name, , call] of calls) {
    await call(kms);
    const { requestId: _, ...want } = golden(`request-${name}`);
    expect(asked.at(-1), name).toEqual(want);
  }
  expect(asked.filter((a) => a['uri'] === `${host}/session`).length).toBe(1);
});

test('keys can be used and not read', async () => {
  const { kms } = await between('response-key', 'response-key-without', 'response-keys', 'response-resource', 'response-removed');
  const got = await kms.key(key);
  expect(got).toMatchObject({ uri: key, userId: 'u_alice', resourceUri: resource });
  expect(got).not.toHaveProperty('jwk');
  expect(got.key).toMatchObject({ extractable: false, algorithm: { name: 'AES-GCM', length: 256 } });
  await expect(crypto.subtle.exportKey('raw', got.key!)).rejects.toThrow();
  const iv = new Uint8Array(12);
  const sealed = await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, got.key!, new Uint8Array(3));
  const same = await crypto.subtle.importKey('raw', new Uint8Array(32).fill(1), 'AES-GCM', false, ['decrypt']);
  expect(new Uint8Array(await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, same, sealed))).toEqual(new Uint8Array(3));
  expect((await kms.key(key)).key).toBeNull();
  expect((await kms.createKeys(2)).map((k) => k.uri.slice(-1))).toEqual(['3', '2']);
  expect(await kms.resource(resource)).toMatchObject({ moderated: true, currentKeyUri: key.replace(/1$/, '2') });
  expect(await kms.deauthorize(`${host}/authorizations/${one}`)).toBe(key.replace(/1$/, '2'));
});

test('a resource with many users is fetched to its end', async () => {
  const { kms, asked } = await between('response-resource-part', 'response-resource');
  expect((await kms.resource(resource)).authorizations.length).toBe(2);
  const { requestId: _, ...want } = golden('request-resource-more');
  expect(asked.at(-1)).toEqual(want);
});

test('a KMS that names users for ever is heard to an end', async () => {
  const authorizations = Array.from({ length: 1000 }, () => ({ uri: `${host}/authorizations/${one}` }));
  const { kms, asked } = await between(...Array.from({ length: 60 }, () => ({ status: 200, resource: { uri: resource, authorizations }, more: true })));
  await expect(kms.resource(resource)).rejects.toThrow('more than 50000 users');
  expect(asked.length).toBeLessThan(60);
});

test('a resource that was made is not lost with the rest of its users', async () => {
  const { kms } = await between('response-resource-part', { status: 503 });
  expect(await kms.createResource({})).toMatchObject({ uri: resource, more: true });
});

test('a token that is refused is replaced, once', async () => {
  const { kms, service, withdrawn } = await between('response-key', 'response-key');
  withdrawn.add('st1.abc.def');
  expect(await kms.key(key)).toMatchObject({ uri: key });
  expect(service.connections.length).toBe(2);
  service.cut();
  ['st1.abc.def2', 'st1.abc.def22'].forEach((t) => withdrawn.add(t));
  await expect(kms.key(key)).rejects.toMatchObject({ code: 'unauthorized' });
  expect(service.connections.length).toBe(4);
  expect(await kms.key(key)).toMatchObject({ uri: key });
});

test('a refusal has a code, and says no more than it has to', async () => {
  const { kms } = await between('response-refusal', { status: 403, reason: 'not allowed' }, { status: 503 });
  await expect(kms.key(key)).rejects.toMatchObject({ code: 'unauthorized' });
  await expect(kms.key(key)).rejects.toMatchObject({ code: 'forbidden' });
  await expect(kms.key(key)).rejects.toMatchObject({ code: 'busy' });
});

test('a session takes a fresh token, and begins again when the service says so', async () => {
  const { kms, asked, service, renew } = await between('response-key', 'response-key', 'response-reset', 'response-key');
  await kms.key(key);
  renew('st1.ghi.jkl');
  await kms.key(key);
  const { requestId: _, ...want } = golden('request-renew');
  expect(asked.at(-2)).toEqual(want);
  expect(service.connections.length).toBe(1);
  await kms.key(key);
  expect(service.connections.length).toBe(2);
});

test.each(['daily_limit', 'unknown_account', 'account_gone', 'bot_owner'])('the message of %s does not repeat the code', async (code) => {
  const { kms } = await between({ status: 400, reason: `${code}: refused: u_bob` });
  await expect(kms.key(key)).rejects.toMatchObject({ code, message: 'refused: u_bob' });
});
