// Links from the web client to the settings of features that are off.

import type { Account } from './account/account';

type ConsolePage = 'setup' | 'policies/features' | 'settings-streaming';

export function canChangeSettings(account: Account): boolean {
  return account.state.user?.roles.some((role) => role === 'admin' || role === 'operator') ?? false;
}

/** The server redirects to the console, and the browser keeps the fragment. */
export function openConsole(page: ConsolePage): void {
  open(`/admin-console#/${page}`, '_blank', 'noopener');
}
