// Reads the grants of the appliance, the identity service and the KMS.

import type { Admin } from '../api/schema';
import { runCommand } from '../keys/commands';
import { account as session } from '../session';
import { api } from '../ui';

export type ServedGrant = Admin['Grant'] & { readonly path: '/admin/v1/grants/{id}' | '/v1/grants/{id}' };
/** The grants of the KMS belong to a resource, and have no REST path. */
export type Grant = ServedGrant | (Admin['Grant'] & { readonly resource: string });
export interface GrantList { readonly grants: readonly Grant[]; readonly truncated: boolean }
/** An empty member matches all grants. */
interface Filter { readonly kind: string; readonly account: string }

/** The number of grants that are loaded from each service. */
const maxLoaded = 1000;

async function fetchGrants(path: ServedGrant['path'], fetchPage: (cursor: string) => Promise<Admin['GrantPage']>): Promise<GrantList> {
  const grants: Grant[] = [];
  let cursor = '';
  do {
    const page = await fetchPage(cursor);
    grants.push(...page.grants.map((grant) => ({ ...grant, path })));
    cursor = page.next ?? '';
  } while (cursor && grants.length < maxLoaded);
  return { grants, truncated: cursor !== '' };
}

export const fetchApplianceGrants = (filter: Filter): Promise<GrantList> =>
  fetchGrants('/admin/v1/grants/{id}', (cursor) => api.get('/admin/v1/grants', { query: { ...filter, cursor, limit: maxLoaded } }));

export const fetchIdentityGrants = (filter: Filter): Promise<GrantList> =>
  fetchGrants('/v1/grants/{id}', (after) => api.get('/v1/grants', { query: { ...filter, after, all: true } }));

export async function fetchSources(filter: Filter): Promise<GrantList> {
  const grants: Grant[] = [];
  let after = '';
  do {
    const page = await runCommand(session, 'list-sources', { after });
    for (const { id, resource, name, mail, ownerId, deviceId, createDate, ended } of page.sources) {
      const [kind, account] = [mail ? 'space-address' : 'incoming-webhook', ownerId.replace(/@.*/, '')];
      if (ended || !['', kind].includes(filter.kind) || !['', account].includes(filter.account)) continue;
      grants.push({ id, kind, resource, issuer: { account, device: deviceId }, subject: name, scope: resource.split('/').at(-1) ?? '', createdAt: createDate });
    }
    after = page.next ?? '';
  } while (after && grants.length < maxLoaded);
  return { grants, truncated: after !== '' };
}
