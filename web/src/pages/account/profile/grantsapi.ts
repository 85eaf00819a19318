// The user's links, tokens, codes and webhooks, from the appliance, the identity service and the KMS.

import type { Account } from '../../../lib/account/account';
import type { Source } from '../../../lib/account/kms';
import { readCloudToken } from '../../../lib/account/token';
import { call, failureOf } from '../../../lib/api';
import type { Identity } from '../../../lib/schema';

type Grant = Identity['Grant'];
export interface OwnGrant extends Pick<Grant, 'id' | 'subject' | 'scope' | 'ended' | 'createdAt' | 'expiresAt'> { kind: string; revoke(): Promise<unknown> }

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
    failure: results.flatMap((result) => (result.status === 'rejected' ? [failureOf(result.reason).code] : []))[0],
  };
}

/** Returns the incoming webhooks and the mail addresses whose secrets the user has set, unless those have ended. */
export async function listOwnSources(account: Account): Promise<OwnGrant[]> {
  const runCommand = async (name: string, input: object): Promise<string> => account.keys.runCommand({ name, bearer: await readCloudToken(account.do), input: JSON.stringify(input) });
  const all: OwnGrant[] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = JSON.parse(await runCommand('list-own-sources', { after })) as { sources: (Source & { resource: string; ended?: string })[] | null; next?: string };
    for (const { id, resource, name, mail, ended } of page.sources ?? []) {
      if (!ended) all.push({ id, kind: mail ? 'space-address' : 'incoming-webhook', subject: name, revoke: () => runCommand('remove-own-source', { resource, id }) });
    }
    after = page.next;
  }
  return all;
}
