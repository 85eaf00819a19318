// The console's session: an account, whose tokens stay in the account worker, or an admin token.

import { watchIdle } from '../../lib/account/idle';
import { takeWipeNotice } from '../../lib/account/sitedata';
import { api } from './api/client';
import { account, adminToken, setAdminToken, tokenRefusals } from './api/credentials';
import { Signal } from '../../ui/signal';

export { account };

export interface Principal {
  readonly kind: 'account' | 'token';
  /** Empty for the node's unnamed admin token. */
  readonly name: string;
  readonly roles: readonly string[];
  /** The permissions on the admin API, such as `meetings:read`. */
  readonly permissions: readonly string[];
  /** The parts that this installation runs, such as `sip`. */
  readonly features: readonly string[];
  /** The server's program, such as `sotto-edge`. */
  readonly program?: string | undefined;
}

export interface SessionEnd {
  readonly reason?: 'idle' | 'revoked' | 'unmanaged' | 'wiped';
  /** The session could not be loaded. */
  readonly error?: unknown;
}

/** An account has its organization's idle timeout instead, which the account worker enforces. */
const tokenIdleSeconds = 15 * 60;
/** How long to wait for the identity service before offering the admin token instead. */
const identityWaitMs = 5000;

/** The signed-in principal: null if there is none, undefined until that is known. */
export const principal = new Signal<Principal | null | undefined>(undefined);
export const accountState = new Signal(account.state);
/** Why there is no session, unless the user signed out. */
export const sessionEnd = new Signal<SessionEnd | null>(takeWipeNotice() ? { reason: 'wiped' } : null);
/** Whether an admin token's idle timeout is near. */
export const tokenIdleWarning = new Signal(false);

export function hasPermission(permission: string): boolean {
  return principal.get()?.permissions.includes(permission) ?? false;
}

export function hasFeature(feature: string): boolean {
  return principal.get()?.features.includes(feature) ?? false;
}

let latestChange = 0;
let stopIdleWatch = (): void => undefined;

function closeSession(end: SessionEnd | null): void {
  latestChange++;
  stopIdleWatch();
  setAdminToken('');
  tokenIdleWarning.set(false);
  sessionEnd.set(end);
  principal.set(null);
}

async function openSession(): Promise<void> {
  const change = ++latestChange;
  const session = await api.get('/admin/v1/session');
  if (change !== latestChange) return;
  const user = adminToken() ? null : account.state.user;
  stopIdleWatch();
  if (!user) {
    stopIdleWatch = watchIdle({ timeoutSeconds: tokenIdleSeconds, onIdle: () => closeSession({ reason: 'idle' }), onWarning: (shown) => tokenIdleWarning.set(shown) });
  }
  sessionEnd.set(null);
  principal.set({
    kind: user ? 'account' : 'token', name: user?.name ?? (session.kind === 'namedToken' ? session.name : ''), roles: user?.roles ?? session.roles ?? [],
    permissions: session.permissions ?? [], features: session.features, program: session.program,
  });
}

/** Opens the session of stored credentials. If the server is unreachable, they are kept for a reload. */
export function resumeSession(): void {
  openSession().catch((error: unknown) => {
    if (principal.get() || (!adminToken() && !account.state.user)) return;
    sessionEnd.set({ error });
    principal.set(null);
  });
}

export function startSession(): void {
  let knownUser = '';
  account.store.subscribe((state) => {
    accountState.set(state);
    const user = JSON.stringify([state.user, state.device]);
    if (user === knownUser || (!state.user && state.service === 'unknown')) return;
    knownUser = user;
    if (adminToken() && principal.get() !== null) return;
    setAdminToken('');
    if (state.user) resumeSession();
    else closeSession(state.ended ? { reason: state.ended } : sessionEnd.get());
  });
  tokenRefusals.subscribe(() => principal.get() !== null && closeSession({ reason: 'revoked' }));
  if (adminToken()) resumeSession();
  setTimeout(() => principal.get() === undefined && !adminToken() && !account.state.user && principal.set(null), identityWaitMs);
}

export async function signInWithToken(token: string): Promise<void> {
  setAdminToken(token);
  await openSession().catch((error: unknown) => {
    setAdminToken('');
    throw error;
  });
}

export async function signOut(): Promise<void> {
  closeSession(null);
  await account.do.signOut();
}
