// Finds the recipient of a share or a transfer.

import type { Account } from './account';
import type { DirectoryEntry } from './identity';

/** Returns the account of the own organization that has an email address. */
export async function findColleague(account: Account, address: string): Promise<DirectoryEntry | undefined> {
  const email = address.trim().toLowerCase();
  return email ? (await account.do.findPeople(email)).find((p) => p.email.toLowerCase() === email && !p.domain) : undefined;
}
