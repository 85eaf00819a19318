// The user's links, tokens, codes and webhooks, from the appliance and the identity service.

import type { Account } from '../../../lib/account/account';
import { call, failureOf } from '../../../lib/api';
import type { Identity } from '../../../lib/schema';

type Grant = Identity['Grant'];
export interface OwnGrant extends Grant { revoke(): Promise<unknown> }

/** Other sections of the account page list these. */
const listedElsewhere = ['device', 'oauth-grant'];

async function fetchGrants(send: (method: string, path: string) => Promise<unknown>, path: string, cursorName: string): Promise<OwnGrant[]> {
  const all: Grant[] = [];
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const page = await send('GET', cursor ? `${path}?${cursorName}=${encodeURIComponent(cursor)}` : path) as Identity['GrantPage'];
    all.push(...page.grants.filter(({ kind, ended }) => !listedElsewhere.includes(kind) && ended !== 'revoked'));
    cursor = page.next;
  }
  return all.map((grant) => ({ ...grant, revoke: () => send('DELETE', `${path}/${encodeURIComponent(grant.id)}`) }));
}

/** Returns the grants of the services that answer, newest first, and the error code of one that does not. */
export async function listGrants(account: Account): Promise<{ grants: OwnGrant[]; failure?: string }> {
  const results = await Promise.allSettled([
    fetchGrants((method, path) => call(method, path), '/api/v1/grants', 'cursor'),
    fetchGrants((method, path) => account.do.callIdentity(method, path), '/v1/grants', 'after'),
  ]);
  return {
    grants: results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])).sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? '')),
    // A service of an earlier release has no such route.
    failure: results.flatMap((result) => (result.status === 'rejected' ? [failureOf(result.reason).code] : [])).find((code) => code !== 'not_found'),
  };
}
