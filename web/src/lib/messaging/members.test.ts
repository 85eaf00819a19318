import { expect, test, vi } from 'vitest';
import type { Recovery } from '../account/kms';
import { Failure } from '../api';
import { Members } from './members';
import type { Services } from './services';
import type * as wire from './wire';
import type { Writer } from './writer';

vi.mock('./changelog', () => ({
  ChangeLog: class {
    count = 0;
    suspended = [];
    noteRestore = vi.fn();
    refresh = vi.fn();
    findAdder = vi.fn();
  },
}));

const [alice, bob] = ['u_alice@example.org', 'u_bob@example.org'];
const restoreDate = new Date().toISOString();

// Bob moderates at the KMS, and only Alice at the appliance.
function createMembers(count: number, recovery?: Recovery, account = alice) {
  const space = { id: 'space', domain: 'example.org', members: count, role: 'participant' } as wire.Space;
  const routed = { epoch: 1, members: [{ account: alice, role: 'moderator' }, { account: bob, role: 'participant' }] };
  const resource = { memberCount: count, recovery, authorizations: [alice, bob].map((authId) => ({ authId, role: 'moderator' })) };
  const writes: string[] = [];
  const request = async (method: string, path: string): Promise<unknown> => {
    if (method !== 'GET') writes.push(`${method} ${path}`);
    if (method === 'PATCH') throw new Failure('forbidden', 'only a moderator');
    return routed;
  };
  const kms = { certifyRoles: async () => '', authorize: vi.fn() };
  const services = { changed: vi.fn(), transport: { call: request, attempt: request }, backend: { account, pagesMembers: true, kms } } as unknown as Services;
  const writer = { forgetKey: vi.fn(), access: { recovery, fetchResource: async () => resource, queryResource: async () => resource } } as unknown as Writer;
  return { members: new Members(services, space, writer, () => space), writes };
}

test.each([2, 2000])('opening a space of %d members copies the roles, unless a restore is unconfirmed', async (count) => {
  const copy = ['PUT /spaces/space/roles'];
  const cases: [Recovery | undefined, string, string[]][] = [
    [undefined, alice, copy],
    [{ restoreDate, confirmedBy: alice }, alice, copy],
    [{ restoreDate }, alice, []],
    [undefined, 'u_guest@partner.example', []],
  ];
  for (const [recovery, account, expected] of cases) {
    const { members, writes } = createMembers(count, recovery, account);
    await members.load();
    expect(writes).toEqual(expected);
  }
});

test('an event does not make every page of a large space copy the roles', async () => {
  const { members, writes } = createMembers(2000);
  await members.load(false);
  expect(writes).toEqual([]);
});

test('a refused change copies no roles while a restore is unconfirmed', async () => {
  const { members, writes } = createMembers(2, { restoreDate });
  await expect(members.add(bob)).rejects.toThrow('only a moderator');
  expect(writes).toEqual(['PATCH /spaces/space/members']);
});
