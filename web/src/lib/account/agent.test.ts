import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Agent } from './agent';
import { inWords } from './trust';
import type { AccountState } from './agent';
import { fingerprintOf } from './issuer';
import { deviceName } from './name';
import { der } from './testing/certificates';
import { People } from './testing/people';
import { memory } from './vault';

const later = Date.UTC(2030, 0, 1);
beforeEach(() => vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: later }));
afterEach(() => vi.useRealTimers());

/** Tabs of one browser: they share a vault, and hear of its changes. */
function browser(people: People, eraseSiteData = async (): Promise<void> => undefined) {
  const vault = memory();
  const tabs: { agent: Agent; state: AccountState }[] = [];
  let queue: Promise<unknown> = Promise.resolve();
  return {
    vault,
    async tab() {
      const tab = {} as { agent: Agent; state: AccountState };
      tab.agent = new Agent({
        origin: 'https://a', deviceName: 'Test', vault, fetch: people.fetch, connect: people.service.connect, eraseSiteData,
        alone: (work) => {
          const done = queue.then(work);
          queue = done.catch(() => {});
          return done;
        },
        tell: () => { for (const other of tabs) if (other !== tab) void other.agent.reload(); },
        changed: (state) => { tab.state = state; },
      });
      tabs.push(tab);
      await tab.agent.start();
      await eventually(() => expect(tab.state.service).not.toBe('unknown'));
      return tab;
    },
  };
}

const alice = { email: 'alice@example.org', name: 'Alice', password: 'correct horse', code: 'first' };
/** However busy the machine is. */
const eventually = <T>(f: () => T | Promise<T>) => vi.waitFor(f, { timeout: 20_000 });
const minutes = (n: number) => vi.advanceTimersByTimeAsync(n * 60_000);

test('the first person signs up with the claim code, signs out, and in again', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  expect(tab.state).toMatchObject({ service: 'there', user: null });
  expect(await tab.agent.organisation(alice.email)).toMatchObject({ signUp: 'claim' });
  await expect(tab.agent.signUp({ ...alice, code: 'guess' })).rejects.toMatchObject({ code: 'code_spent' });
  await tab.agent.signUp(alice);
  expect(tab.state.user).toMatchObject({ name: 'Alice' });
  await tab.agent.rename('Alice B.');
  expect(tab.state.user).toMatchObject({ name: 'Alice B.' });
  await tab.agent.signOut();
  expect(tab.state).toMatchObject({ user: null, ended: '' });
  expect(people.sessions.size).toBe(0);
  expect(await tab.agent.authorization('POST', '/x')).toBeNull();
  await expect(tab.agent.signIn(alice.email, 'wrong')).rejects.toMatchObject({ code: 'sign_in_failed' });
  await tab.agent.signIn(alice.email, alice.password);
  expect(tab.state.user).toMatchObject({ name: 'Alice B.' });
});

test('a sign-up whose answer is lost has worked', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  await tab.agent.organisation(alice.email);
  let cut = false;
  people.service.relay = (frame, toService) => {
    if (toService || cut || !people.asked.includes('POST /v1/accounts')) return frame;
    cut = true;
    people.service.cut();
    return null;
  };
  await tab.agent.signUp(alice);
  expect(tab.state.user).toMatchObject({ name: 'Alice' });
});

test('tokens are renewed before they end, once for all tabs', async () => {
  const people = new People();
  const { tab } = browser(people);
  const [one, two] = [await tab(), await tab()];
  await one.agent.signUp(alice);
  await eventually(() => expect(two.state.user).toMatchObject({ name: 'Alice' }));
  for (let i = 0; i < 3; i++) {
    await minutes(4.01);
    await eventually(() => expect(people.asked.filter((a) => a.endsWith('refresh')).length).toBe(i + 1));
    // Both have a token that is good now, so neither asks again.
    await eventually(async () => expect([await one.agent.devices(), await two.agent.devices()].map((d) => d.length)).toEqual([1, 1]));
    expect(people.asked.filter((a) => a.endsWith('refresh')).length).toBe(i + 1);
  }
  expect(people.sessions.size).toBe(1);
});

test('who loses the answer with fresh tokens asks again, and stays signed in', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  let cut = false;
  people.service.relay = (frame, toService) => {
    if (toService || cut || !people.asked.at(-1)!.endsWith('refresh')) return frame;
    cut = true;
    people.service.cut();
    return null;
  };
  await minutes(4.01);
  await eventually(() => expect(people.asked.filter((a) => a.endsWith('refresh')).length).toBe(2));
  expect((await tab.agent.devices()).length).toBe(1);
  expect(tab.state).toMatchObject({ user: { name: 'Alice' }, ended: '' });
});

test('who was signed out elsewhere is told when he looks', async () => {
  const people = new People();
  const [here, there] = [await browser(people).tab(), await browser(people).tab()];
  await here.agent.signUp(alice);
  await there.agent.signIn(alice.email, alice.password);
  expect((await there.agent.devices()).length).toBe(2);
  await there.agent.signOutEverywhere();
  expect(there.state).toMatchObject({ user: null, ended: '' });
  expect(here.state.user).not.toBeNull();
  await here.agent.check();
  expect(here.state).toMatchObject({ user: null, ended: 'revoked' });
});

test('whom the appliance refuses goes on as a guest, if he was signed out', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  const first = (await tab.agent.authorization('POST', '/x'))!;
  const refused = { authorization: first['authorization']!, nonce: '' };
  const second = (await tab.agent.authorization('POST', '/x', refused))!; // not signed out: another token may help
  expect(second['authorization']).not.toBe(refused.authorization);
  people.sessions.clear();
  await expect(tab.agent.authorization('POST', '/x', { authorization: second['authorization']!, nonce: '' })).rejects.toMatchObject({ code: 'unauthorized' });
  expect(tab.state).toMatchObject({ user: null, ended: 'revoked' });
  expect(await tab.agent.authorization('POST', '/x')).toBeNull();
});

test('an appliance that does not answer yet is asked again', async () => {
  const people = new People();
  const { fetch } = people;
  let down = true;
  Object.assign(people, { fetch: (...args: Parameters<typeof fetch>) => (down ? Promise.resolve(new Response('', { status: 503 })) : fetch(...args)) });
  const coming = browser(people).tab();
  await minutes(1);
  down = false;
  expect((await coming).state.service).toBe('there');
});

test('a copied refresh token ends the sign-in', async () => {
  const people = new People();
  const a = browser(people);
  const tab = await a.tab();
  await tab.agent.signUp(alice);
  const copy = (await a.vault.get('session'))!;
  await minutes(4.01);
  await eventually(() => expect(people.asked.at(-1)).toBe('POST /v1/session/refresh'));
  await eventually(async () => expect((await a.vault.get('session'))!.renewAt).toBeGreaterThan(Date.now()));
  await minutes(1.01); // until then it could be that the answer was lost
  await a.vault.put('session', copy); // an old disk image
  await tab.agent.reload();
  await expect(tab.agent.devices()).rejects.toMatchObject({ code: 'unauthorized' });
  expect(tab.state).toMatchObject({ user: null, ended: 'revoked' });
});

test('a sign-in that nobody uses ends', async () => {
  const people = new People();
  people.idleSeconds = 600;
  people.expiresIn = 3600;
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  await minutes(8);
  await tab.agent.active();
  await minutes(8);
  expect(tab.state.user).not.toBeNull();
  await minutes(2); // and no longer: nobody would have time to answer
  await eventually(() => expect(tab.state).toMatchObject({ user: null, ended: 'idle' }));
  await eventually(() => expect(people.sessions.size).toBe(0));
});

test('a refresh reports the idle time, and input after a sleep comes too late (row DV3)', async () => {
  const people = new People();
  people.idleSeconds = 600;
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  await minutes(4);
  await eventually(() => expect(people.asked).toContainEqual(expect.stringMatching(/refresh\?idleSeconds=24\d$/)));
  await tab.agent.devices();
  vi.setSystemTime(Date.now() + 600_000); // no timer fires
  await tab.agent.active();
  expect(tab.state).toMatchObject({ user: null, ended: 'idle' });
});

test('a wipe of an ended session is confirmed only once the data is erased (row DV2)', async () => {
  const people = new People();
  const erase = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('locked')).mockResolvedValue();
  const a = browser(people, erase);
  const { agent } = await a.tab();
  await agent.signUp(alice);
  const { thumbprint } = [...people.sessions.values()][0]!;
  await agent.signOut();
  await agent.check();
  expect(erase).not.toHaveBeenCalled();
  people.pendingWipes.add(thumbprint);
  await agent.check();
  expect([erase.mock.calls.length, people.pendingWipes.size]).toEqual([1, 1]);
  await agent.check();
  expect([erase.mock.calls.length, people.pendingWipes.size, await a.vault.get('retiredKeys')]).toEqual([2, 0, undefined]);
});

test('a server that wants a nonce gets it', async () => {
  const people = new People();
  people.nonce = 'n1';
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  people.nonce = 'n2';
  expect((await tab.agent.devices()).length).toBe(1);
});

test('another service than the known one gets nothing until a person says so', async () => {
  const people = new People();
  const a = browser(people);
  const first = await a.tab();
  await first.agent.signUp(alice);
  people.roots = [der('other')];
  expect((await browser(people).tab()).state.changed).toBeNull(); // nobody has signed in there
  people.roots = [der('other'), der('root')]; // one more is no change
  expect((await a.tab()).state.changed).toBeNull();
  await eventually(() => expect(people.asked).toContain('GET /v1/session/wipe')); // by that tab, of the known service
  people.roots = [der('strict')];
  people.asked.length = 0;
  const tab = await a.tab();
  expect(tab.state.changed!.known).toEqual(['example.org', expect.stringMatching(/^([0-9A-F]{2}:){31}[0-9A-F]{2}$/)]);
  expect(tab.state.changed!.offered).not.toEqual(tab.state.changed!.known);
  await expect(tab.agent.signIn(alice.email, alice.password)).rejects.toMatchObject({ code: 'identity_changed' });
  expect(people.asked).toEqual([]);
  people.roots = [der('root')]; // it says something else to who has made up his mind
  await tab.agent.trustChanged();
  expect(tab.state).toMatchObject({ changed: null, user: null });
  await expect(tab.agent.signIn(alice.email, alice.password)).rejects.toMatchObject({ code: 'untrusted' }); // it is certified by another one
  expect(people.asked).toEqual([]);
});

/** Adds the header of sotto-client to the appliance's responses. */
function forwardWithPins(people: People, getPins: () => string): void {
  const direct = people.fetch;
  const forward: typeof fetch = async (...request) => new Response((await direct(...request)).body, { headers: { 'sotto-identity-pins': getPins() } });
  Object.assign(people, { fetch: forward });
}

test('under sotto-client without a pin, the first sign-in needs a confirmation', async () => {
  const people = new People();
  forwardWithPins(people, () => 'none');
  const a = browser(people);
  const [first, second] = [await a.tab(), await a.tab()];
  await expect(first.agent.signUp(alice)).rejects.toMatchObject({ code: 'identity_changed' });
  expect([people.asked, first.state.unverifiedService]).toEqual([[], await inWords({ domain: 'example.org', roots: [der('root')] })]);
  await first.agent.trustChanged();
  await first.agent.signUp(alice);
  await eventually(() => expect(second.state.unverifiedService).toBeNull());
  expect((await a.tab()).state.unverifiedService).toBeUndefined();
});

test('a pin of sotto-client excludes other roots and domains', async () => {
  const people = new People();
  const right = (await inWords({ domain: 'example.org', roots: [der('root')] })).join('/');
  let pins = '';
  forwardWithPins(people, () => pins);
  for (pins of [right.replace('.org', '.net'), right.replace(/:../, ':XX')]) {
    const tab = await browser(people).tab();
    await tab.agent.trustChanged();
    await expect(tab.agent.signUp(alice)).rejects.toMatchObject({ code: 'identity_changed' });
    expect([people.asked, tab.state.changed?.isPinned]).toEqual([[], true]);
    tab.agent.stop();
  }
  pins = right;
  people.roots = [der('other'), der('root')];
  const a = browser(people);
  await a.vault.put('trust', { domain: 'example.org', roots: people.roots });
  await (await a.tab()).agent.signUp(alice);
  expect((await a.vault.get('trust'))!.roots).toEqual([der('root')]);
});

test('an invitation names the service that it is for', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  const link = new URL(await tab.agent.invite('bob@example.org'), 'https://a');
  expect(link.search).toBe('');
  const { email, code = '', root = '', domain = '' } = Object.fromEntries(new URLSearchParams(link.hash.slice(1)));
  expect([email, code, domain]).toEqual(['bob@example.org', people.claim, 'example.org']);
  people.roots = [der('other'), der('root')]; // an appliance that would like to be the service, too
  const his = browser(people);
  const bob = await his.tab();
  await bob.agent.invited(root, domain);
  expect(bob.state.changed).toBeNull();
  await bob.agent.signUp({ ...alice, email: 'bob@example.org', code });
  expect((await his.vault.get('trust'))!.roots).toEqual([der('root')]);
  people.asked.length = 0;
  for (const [roots, of] of [[[der('other')], domain], [[der('root')], 'example.com']] as const) {
    people.roots = [...roots];
    const fooled = await browser(people).tab();
    await fooled.agent.invited(root, of);
    expect(fooled.state.changed!.known[0]).toBe(of);
    await expect(fooled.agent.signUp({ ...alice, email: 'carol@example.org' })).rejects.toMatchObject({ code: 'identity_changed' });
  }
  expect(people.asked).toEqual([]);
});

test('an appliance without accounts has none', async () => {
  const people = new People();
  people.roots = [];
  const tab = await browser(people).tab();
  expect(tab.state.service).toBe('none');
  await expect(tab.agent.signIn('a', 'b')).rejects.toMatchObject({ code: 'no_accounts' });
});

test('a browser has a name', () => {
  const mozilla = 'Mozilla/5.0 (X11; Linux x86_64';
  expect(deviceName(`${mozilla}; rv:153.0) Gecko/20100101 Firefox/153.0`)).toBe('Firefox · Linux');
  expect(deviceName(`${mozilla}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0 Safari/537.36`)).toBe('Chrome · Linux');
  expect(deviceName('Mozilla/5.0 (iPhone; CPU iPhone OS 26_0 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/26.0 Mobile/15E148 Safari/604.1')).toBe('Safari · iPhone');
  expect(deviceName('curl')).toBe('');
});

const leaf = { room: 'r', participant: 'p', signatureKey: new Uint8Array(32) };

test('a leaf is proved without a request, and only while the attestation is valid', async () => {
  const people = new People();
  const { agent } = await browser(people).tab();
  expect(await agent.proveLeaf(leaf)).toBeNull();
  await agent.signUp(alice);
  const requests = people.asked.length;
  vi.setSystemTime(later + 13 * 60_000); // no timer fires, so nothing is refreshed
  expect(await agent.proveLeaf(leaf)).toMatchObject({ attestation: 'sa1.test' });
  vi.setSystemTime(later + 15 * 60_000);
  expect(await agent.proveLeaf(leaf)).toBeNull();
  expect(people.asked.length).toBe(requests);
});

test('signing keys come from the pinned service, else the one that the link names, else the server\'s', async () => {
  const people = new People();
  const [real, other] = await Promise.all([der('root'), der('direct')].map((root) => fingerprintOf({ domain: 'example.org', roots: [root] })));
  people.roots = [der('root'), Uint8Array.of(1)];
  const guest = await browser(people).tab();
  await expect(guest.agent.fetchIssuer(other!)).rejects.toMatchObject({ code: 'identity_changed' });
  expect((await guest.agent.fetchIssuer(real!)).service).toEqual({ domain: 'example.org', fingerprint: real, basis: 'fingerprint' }); // without the added root

  people.roots = [der('root')];
  const tab = await browser(people).tab();
  expect((await tab.agent.fetchIssuer('')).service.basis).toBe('server');
  expect(tab.state.fingerprint).toBe('');
  await tab.agent.signUp(alice);
  expect((await tab.agent.fetchIssuer(other!)).service).toMatchObject({ fingerprint: real, basis: 'account' });
  expect(tab.state.fingerprint).toBe(real);
});

test('while a refresh hangs, a request for a meeting carries the old token, and only the first one waits', async () => {
  const profile = browser(new People());
  const tab = await profile.tab();
  await tab.agent.signUp(alice);
  const authorize = async () => (await tab.agent.authorization('POST', '/api/v1/meetings'))?.['authorization'];
  const old = await authorize();
  vi.spyOn(profile.vault, 'get').mockReturnValue(new Promise(() => {}));
  vi.setSystemTime(later + 3600_000);
  const first = authorize();
  await vi.advanceTimersByTimeAsync(1500);
  expect([await first, await authorize()]).toEqual([old, old]);
  expect(tab.state.user).not.toBeNull();
});

test('requests wait while a session must return to its provider, and go on when another tab has renewed it', async () => {
  const people = new People();
  const shared = browser(people);
  const [waiting, renewing] = [await shared.tab(), await shared.tab()];
  await waiting.agent.signUp(alice);
  await shared.vault.put('callChats', { device: waiting.state.device, chats: [] });
  people.awaitsProvider = true;
  vi.setSystemTime(Date.now() + 10 * 60_000);
  const settled = vi.fn();
  const headers = waiting.agent.authorization('GET', '/api/v1/messaging/spaces').finally(settled);
  await eventually(() => expect([waiting.state.providerDueAt, renewing.state.providerDueAt]).toEqual([0, 0]));
  expect(settled).not.toHaveBeenCalled();

  people.awaitsProvider = false;
  await renewing.agent.finishRenewal();
  expect(await headers).toHaveProperty('dpop');
  expect(await shared.vault.get('callChats')).toBeDefined();
});

test.each(['/api/v1/meetings/r/token', '/api/v1/messaging/phone/calls'])('%s does not wait for the provider', async (path) => {
  const people = new People();
  const { agent } = await browser(people).tab();
  await agent.signUp(alice);
  people.awaitsProvider = true;
  vi.setSystemTime(Date.now() + 10 * 60_000);
  const old = (await agent.authorization('POST', path))!; // for a site that is cut off
  await expect(agent.authorization('POST', path, { authorization: old['authorization']!, nonce: '' })).rejects.toMatchObject({ code: 'sso_renewal' });
});

test('a session that waits for its provider learns of a sign-out', async () => {
  const people = new People();
  const tab = await browser(people).tab();
  await tab.agent.signUp(alice);
  people.awaitsProvider = true;
  vi.setSystemTime(Date.now() + 10 * 60_000);
  const outcome = tab.agent.devices().catch((e: unknown) => e);
  await eventually(() => expect(tab.state.providerDueAt).toBe(0));
  people.sessions.clear();
  await minutes(1);
  expect(await outcome).toMatchObject({ code: 'unauthorized' });
  expect(tab.state).toMatchObject({ user: null, ended: 'revoked' });
});
