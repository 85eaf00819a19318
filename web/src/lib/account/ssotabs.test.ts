import { afterEach, expect, test, vi } from 'vitest';
import { newDevice } from './device';
import type { Device } from './device';
import { PendingSignIn } from './pending';
import { captureProviderResponse, saveFlow, takeProviderResponse } from './ssocapture';
import { SsoService } from './ssoservice';
import { memory } from './vault';

afterEach(() => vi.unstubAllGlobals());

function createStorage(): Pick<Storage, 'getItem' | 'setItem' | 'removeItem'> {
  const items = new Map<string, string>();
  return { getItem: (key) => items.get(key) ?? null, setItem: (key, value) => void items.set(key, value), removeItem: (key) => void items.delete(key) };
}

test.each(['code=c&state', 'SAMLResponse=r&RelayState'])('the response %s finds its own flow, and the latest one also in a new tab', (parameters) => {
  const tabs = { a: createStorage(), b: createStorage(), c: createStorage() };
  vi.stubGlobal('localStorage', createStorage());
  vi.stubGlobal('history', { replaceState: vi.fn() });
  for (const [state, tab] of Object.entries(tabs)) {
    vi.stubGlobal('sessionStorage', tab);
    saveFlow({ flow: state, state, purpose: 'signIn', returnTo: `/${state}` });
  }
  for (const [state, tab] of Object.entries({ ...tabs, c: createStorage() })) {
    vi.stubGlobal('sessionStorage', tab);
    vi.stubGlobal('location', new URL(`https://a/sign-in/callback#${parameters}=${state}`));
    captureProviderResponse('/sign-in');
    expect(takeProviderResponse()?.saved).toMatchObject({ flow: state, returnTo: `/${state}` });
  }
});

/** Returns a browser whose service accepts a flow only with the key that began it. */
function createBrowser() {
  const [vault, keys, openSession] = [memory(), new Map<string, Device | undefined>(), vi.fn()];
  let queue = Promise.resolve();
  const loadPage = (): SsoService => new SsoService(new PendingSignIn({
    vault, deviceName: 'Test', openSession, alone: (work) => (queue = queue.then(work)),
    async request<T>(_method: string, path: string, { body, device }: { body?: object; device?: Device }) {
      const { flow = String(keys.size) } = body as { flow?: string };
      if (path === '/v1/sso/flows') keys.set(flow, device);
      expect(device).toBe(keys.get(flow));
      return { flow, session: {} } as T;
    },
  }));
  return { vault, keys, openSession, loadPage };
}

test.each([0, 1])('of two tabs at the provider, number %i can return first', async (first) => {
  const { vault, openSession, loadPage } = createBrowser();
  const flows = await Promise.all([0, 1].map(() => loadPage().begin({ provider: 'p' }, 'https://a')));
  await loadPage().submit({ flow: flows[first]!.flow, part: 0, response: '' });
  expect(openSession).toHaveBeenCalledOnce();
  expect(await vault.get('flowKeys')).toBeUndefined();
});

test('a flow that an earlier release began can end', async () => {
  const { vault, keys, openSession, loadPage } = createBrowser();
  keys.set('old', await newDevice());
  await vault.put('signIn', keys.get('old')!);
  await loadPage().submit({ flow: 'old', part: 0, response: '' });
  expect(openSession).toHaveBeenCalledOnce();
  expect(await vault.get('signIn')).toBeUndefined();
});
