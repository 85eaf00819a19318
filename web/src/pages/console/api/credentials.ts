// The two kinds of credentials: the account in its worker, and an admin token that lasts as long as the tab.

import { Account } from '../../../lib/account/account';
import { Signal } from '../../../ui/signal';

export const account = new Account();

/** Counts the requests whose admin token the server has refused. */
export const tokenRefusals = new Signal(0);

const tokenKey = 'sotto.console.token';

/** Returns the admin token, or an empty string. */
export function adminToken(): string {
  return sessionStorage.getItem(tokenKey) ?? '';
}

export function setAdminToken(token: string): void {
  if (token) sessionStorage.setItem(tokenKey, token);
  else sessionStorage.removeItem(tokenKey);
}
