// The members of a large space whom the directory finds only by a whole address: those of other
// organizations, and everyone under open sign-up. Their names are fetched once and matched on the device.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { domainOf } from '../../../lib/messaging/wire';

const cache = new WeakMap<Space, { version: string; accounts: Promise<string[]> }>();

async function fetchUnlisted({ account: own, directory }: MessagingClient, space: Space): Promise<string[]> {
  const { pages } = space.members;
  const needsAll = pages.domain !== domainOf(own) || (await directory.findMany('', 0)).length === 0;
  const accounts = await pages.listAccounts(needsAll);
  const unknown = accounts.filter((account) => !directory.isCached(account));
  for (const domain of new Set(unknown.map(domainOf))) {
    await directory.lookUp(...unknown.filter((account) => domainOf(account) === domain)).catch((e: unknown) => {
      if (domain === pages.domain) throw e; // another unreachable organization hides only its own names
    });
  }
  return accounts;
}

/** Returns their accounts, with the names in the directory's cache. */
export async function loadUnlistedMembers(client: MessagingClient, space: Space): Promise<string[]> {
  const { currentKeyUri, memberCount } = space.members.pages.summary ?? await space.members.pages.refresh();
  const version = `${currentKeyUri} ${memberCount}`;
  const cached = cache.get(space);
  if (cached?.version === version) return cached.accounts;
  const accounts = fetchUnlisted(client, space);
  cache.set(space, { version, accounts });
  accounts.catch(() => cache.delete(space));
  return accounts;
}
