// How an account signs in: its second factors.

import type { VNode } from 'preact';
import type { Identity } from '../api/schema';
import { account } from '../session';
import { Button, Card, DataTable, Loaded, api, common, confirmAction, formatDateTime, useQuery } from '../ui';
import { isAdministrator } from './names';
import { NameCell } from './parts';
import { t } from './users.text';

function Factors({ user: { id, name } }: { user: Identity['User'] }): VNode {
  const path = { user: id };
  const query = useQuery(() => api.get('/v1/users/{user}/factors', { path }), [id]);
  const hasFactors = Boolean(query.data?.factors.length);
  const reset = (): void => confirmAction({
    title: t('resetFactorsTitle', { name }), message: t('resetFactorsMessage'), label: t('resetFactors'), run: () => api.delete('/v1/users/{user}/factors', { path }),
  });
  return (
    <Card title={t('factors')} description={hasFactors && t('recoveryCodes', { count: query.data?.recoveryCodes ?? 0 })}
      actions={hasFactors && isAdministrator() && id !== account.state.user?.id && <Button small variant="danger" action="reset-factors" onClick={reset}>{t('resetFactors')}</Button>}>
      <Loaded query={query}>{({ factors, required }) => (
        <DataTable label={t('factors')} rows={factors} rowKey={(row) => row.id} empty={t('noFactors')} emptyHint={required && t('factorRequired')}
          columns={[
            { header: common('name'), cell: (row) => <NameCell name={row.name} detail={[t(`factor.${row.kind}`), row.host].filter(Boolean).join(' · ')} /> },
            { header: t('lastUsed'), kind: 'nowrap', cell: (row) => formatDateTime(row.used) },
          ]} />
      )}</Loaded>
    </Card>
  );
}

export function SignInMethods({ user }: { user: Identity['User'] }): VNode {
  return <div class="columns"><Factors user={user} /></div>;
}
