import { afterEach, expect, test, vi } from 'vitest';
import type { Authorize } from '../api';
import type { Backend } from './backend';
import { Transport } from './transport';

afterEach(() => vi.unstubAllGlobals());

test('a nonce that the next node refuses is dropped', async () => {
  const authorization: Authorize = (_method, _path, refused) => Promise.resolve({ dpop: refused?.nonce ?? '' });
  const transport = new Transport({ origin: '', agent: { authorization } as Backend['agent'] });
  const nonces: string[] = [];
  vi.stubGlobal('fetch', (_url: string, { headers }: { headers: { dpop: string } }) => {
    const challenge = nonces.push(headers.dpop) === 1 || headers.dpop !== '';
    return Promise.resolve(challenge ? Response.json({ code: 'use_dpop_nonce' }, { status: 401, headers: { 'dpop-nonce': 'n' } }) : Response.json({}));
  });
  await transport.call('GET', '/spaces');
  expect(nonces).toEqual(['', 'n', '']);
});
