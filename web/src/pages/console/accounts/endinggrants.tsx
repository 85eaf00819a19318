// Lists the credentials that stop working with a change of the account that has issued them.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { fetchApplianceGrants, fetchIdentityGrants, fetchSources } from '../appliance/grantlists';
import type { Grant, GrantList } from '../appliance/grantlists';
import { hasFeature } from '../session';
import { Loading, Notice, useQuery } from '../ui';
import { formatNames } from './parts';

const grantText = consoleText('appliance/grants');
const t = consoleText('accounts/users');

/** Each is read apart, because the thousands of codes of an import would fill one list. */
const identityKinds = ['bot-key', 'oauth-client-secret', 'scim-token', 'oauth-grant', 'invitation', 'reset-code'];
const maxShownSubjects = 5;

/** The kinds that end when all devices of their issuer are signed out (docs/reference/grants.md). */
export const signOutKinds = ['oauth-grant', 'webhook'];
/** The kinds that end when their issuer is no longer an administrator. */
export const administratorKinds = [
  'admin-token', 'opener-token', 'ingest-token', 'stream-key', 'cluster-token', 'application-key', 'invitation', 'reset-code', 'scim-token',
];

/** Returns the valid grants of an account. A service that fails or refuses makes the list partial, and must not hold up a wipe. */
async function listIssued(account: string): Promise<GrantList> {
  const requests = [
    ...identityKinds.map((kind) => fetchIdentityGrants({ kind, account })),
    ...hasFeature('messaging') ? [fetchSources({ kind: '', account })] : [],
    fetchApplianceGrants({ kind: '', account }),
  ];
  const lists = await Promise.all(requests.map((request) => request.catch((): GrantList => ({ grants: [], truncated: true }))));
  return { grants: lists.flatMap(({ grants }) => grants).filter(({ ended }) => !ended), truncated: lists.some(({ truncated }) => truncated) };
}

interface Props {
  readonly account: string;
  /** Only grants of these kinds end. */
  readonly kinds?: readonly string[];
  /** Resolves to a test for the grants that end. */
  readonly loadFilter?: () => Promise<(grant: Grant) => boolean>;
}

export function EndingGrants({ account, kinds, loadFilter }: Props): VNode | null {
  const { data, error } = useQuery(async () => {
    const [{ grants, truncated }, ends] = await Promise.all([listIssued(account), loadFilter?.()]);
    const subjects = new Map<string, string[]>();
    for (const { kind, subject = '' } of grants.filter((grant) => (kinds?.includes(grant.kind) ?? true) && (ends?.(grant) ?? true))) {
      subjects.set(kind, [...subjects.get(kind) ?? [], subject]);
    }
    return { subjects: [...subjects], truncated };
  }, [account, kinds]);
  if (!data) return error ? <p class="help">{t('endingPartial')}</p> : <Loading />;
  return (
    <>
      {data.subjects.length > 0 && (
        <Notice tone="warning" title={t('ending')}>
          <ul class="consequences">
            {data.subjects.map(([kind, names]) => (
              <li key={kind}>{grantText.value('kind', kind)}: {names.every(Boolean) ? formatNames(names, maxShownSubjects) : names.length}</li>
            ))}
          </ul>
        </Notice>
      )}
      {data.truncated && <p class="help">{t('endingPartial')}</p>}
    </>
  );
}
