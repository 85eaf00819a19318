import { expect, test } from 'vitest';
import type { MessagingClient } from '../../../lib/messaging/client';
import { Directory } from '../../../lib/messaging/directory';
import type { Services } from '../../../lib/messaging/services';
import type { Space } from '../../../lib/messaging/space';
import { searchMembers } from './search';

test.each([
  { name: 'finds a member beyond the first page', matches: 151, firstMember: 150, want: { found: 1, partial: false, requests: 2 } },
  { name: 'stops when it has enough members', matches: 500, firstMember: 0, want: { found: 100, partial: true, requests: 1 } },
  { name: 'limits its requests', matches: 5000, firstMember: 4999, want: { found: 0, partial: true, requests: 10 } },
])('member search $name', async ({ matches, firstMember, want }) => {
  const entries = Array.from({ length: matches }, (_, i) => ({ id: String(i), name: 'Kim' }));
  let requests = 0;
  const findPeople = (text: string, limit: number, offset: number) => {
    if (text) requests++;
    return Promise.resolve(entries.slice(offset).slice(0, limit));
  };
  const select = ({ authIds }: { authIds: string[] }) =>
    Promise.resolve(authIds.filter((account) => Number.parseInt(account, 10) >= firstMember).map((account) => ({ account })));
  const directory = new Directory({ backend: { account: 'u1@example.org', agent: { findPeople } } } as unknown as Services);
  const space = { members: { pages: { recent: [], select, summary: {}, domain: 'example.org', listAccounts: () => Promise.resolve([]) } } } as unknown as Space;
  const { members, partial } = await searchMembers({ directory, account: 'u1@example.org' } as MessagingClient, space, 'Kim');
  expect({ found: members.length, partial, requests }).toEqual(want);
});
