// The OAuth routes of the identity service, and the request that waits while its user signs in.

import { raw } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';
import type { Text } from '../../../ui/i18n';
import type { Account } from '../../../lib/account/account';
import { groupApprovals } from '../../../lib/account/approvals';
import type { Identity } from '../../../lib/schema';

/** The query of an authorization request, or the user code of a device. */
export type ConsentRequest = { readonly query: string } | { readonly userCode: string };

export type ConsentPrompt = Identity['ConsentPrompt'];

/** An OAuth grant or, without `scope`, the approval of an integration of the API gateway. */
export type Approval = Identity['Approval'];

export async function fetchPrompt(account: Account, request: ConsentRequest): Promise<ConsentPrompt> {
  return await account.do.callIdentity('POST', '/v1/oauth/consent/prompt', request) as ConsentPrompt;
}

/** Resolves to the URL that carries the response to the application; a device has none. */
export async function sendDecision(account: Account, request: ConsentRequest, approve: boolean): Promise<string | undefined> {
  return (await account.do.callIdentity('POST', '/v1/oauth/consent', { ...request, approve }) as Identity['ConsentResult']).redirect;
}

/** Returns one approval for each application. */
export async function listApprovals(account: Account): Promise<readonly Approval[]> {
  const { approvals } = await account.do.callIdentity('GET', '/v1/approvals') as Identity['Approvals'];
  return groupApprovals(approvals, ({ integration }) => integration);
}

/** Also revokes the other approvals of the same application. */
export async function revokeApproval(account: Account, id: string): Promise<void> {
  await account.do.callIdentity('DELETE', `/v1/approvals/${encodeURIComponent(id)}?all=true`);
}

/** A scope of a newer identity service is shown by its name. */
export function describeScope(scope: string): Text {
  const key = `oauth.scope.${scope}`;
  return t.has(key) ? t(key) : raw(scope);
}

const storageKey = 'sotto.oauth';

/** Keeps the fragment for this tab, because a sign-in may leave the page for an identity provider. */
export function saveFragment(): void {
  try {
    if (location.hash) sessionStorage.setItem(storageKey, location.pathname + location.hash);
  } catch {
    // Without storage, the user starts again from the application after signing in.
  }
}

/** Puts the saved fragment back into the address, if it belongs to this page. */
export function restoreFragment(): void {
  try {
    const saved = sessionStorage.getItem(storageKey);
    sessionStorage.removeItem(storageKey);
    if (!location.hash && saved?.startsWith(`${location.pathname}#`)) history.replaceState(null, '', saved);
  } catch {
    // Nothing can have been saved.
  }
}
