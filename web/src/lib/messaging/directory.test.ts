import { expect, test } from 'vitest';
import { Directory } from './directory';
import type { Services } from './services';

test('a permanently deleted account is told from a disabled one, although its name is cached', async () => {
  let entries: { id: string; name?: string; removed?: boolean }[] = [{ id: 'gone', name: 'Ann' }];
  const agent = { lookUpPeople: () => Promise.resolve(entries) };
  const directory = new Directory({ backend: { account: 'u1@x.org', agent }, changed() {} } as unknown as Services);
  await directory.lookUp('gone@x.org');
  entries = [{ id: 'disabled' }, { id: 'custodian', removed: true }];
  expect(await directory.findRemoved(['gone@x.org', 'disabled@x.org', 'custodian@x.org', 'guest@y.org'])).toEqual(['gone@x.org', 'custodian@x.org']);
});
