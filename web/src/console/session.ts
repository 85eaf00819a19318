// The console's session: an account, whose tokens stay in the account worker, or an admin token.

import { ApiError, fetchAuthorized } from './api/client';
import { account, adminToken, setAdminToken } from './api/credentials';
import { Signal } from './signal';

export { account };

export interface Principal {
  readonly kind: 'account' | 'token';
  readonly name: string;
  readonly roles: readonly string[];
  /** The permissions on the admin API, such as `meetings:read`. */
  readonly permissions: readonly string[];
  /** The parts that this installation runs, such as `sip`. */
  readonly features: readonly string[];
}

/** The signed-in principal: null if there is none, undefined until that is known. */
export const principal = new Signal<Principal | null | undefined>(undefined);

/** Why the session could not be loaded, or has ended. */
export const sessionError = new Signal<unknown>(undefined);

export function hasPermission(permission: string): boolean {
  return principal.get()?.permissions.includes(permission) ?? false;
}

export function hasFeature(feature: string): boolean {
  return principal.get()?.features.includes(feature) ?? false;
}

async function loadPrincipal(): Promise<Principal | null> {
  const user = adminToken() ? null : (await account.settled()).user;
  if (!adminToken() && !user) return null;
  const session = await (await fetchAuthorized('GET', '/admin/v1/session')).json() as Principal;
  const { name, roles } = user ?? session;
  return { kind: user ? 'account' : 'token', name, roles, permissions: session.permissions ?? [], features: session.features ?? [] };
}

let latestUpdate = 0;

async function updatePrincipal(): Promise<void> {
  const update = ++latestUpdate;
  try {
    const loaded = await loadPrincipal();
    if (update === latestUpdate) principal.set(loaded);
  } catch (error) {
    if (update !== latestUpdate) return;
    if (error instanceof ApiError && error.status === 401) setAdminToken('');
    sessionError.set(error);
    principal.set(null);
  }
}

export function startSession(): void {
  let known = '';
  account.store.subscribe(({ user }) => {
    if (JSON.stringify(user) === known) return;
    known = JSON.stringify(user);
    void updatePrincipal();
  });
  void updatePrincipal();
}

export async function signInWithToken(token: string): Promise<void> {
  setAdminToken(token);
  await updatePrincipal();
}

export async function signOut(): Promise<void> {
  setAdminToken('');
  await account.do.signOut();
  await updatePrincipal();
}
