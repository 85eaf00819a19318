// How an account signs in: its second factors and its links to identity providers.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { account } from '../session';
import { Button, Card, DataTable, FormDialog, Loaded, SelectField, TextField, api, common, confirmAction, formatDateTime, openDialog, useForm, useQuery } from '../ui';
import { isAdministrator } from './names';
import { NameCell } from './parts';

const t = consoleText('accounts/users');

function Factors({ user: { id, name } }: { user: Identity['User'] }): VNode {
  const path = { user: id };
  const query = useQuery(() => api.get('/v1/users/{user}/factors', { path }), [id]);
  const hasFactors = Boolean(query.data?.factors.length);
  const reset = (): void => confirmAction({
    title: t('resetFactorsTitle', { name }), message: t('resetFactorsMessage'), label: t('resetFactors'), run: () => api.delete('/v1/users/{user}/factors', { path }),
  });
  return (
    <Card title={t('factors')} description={hasFactors && t('recoveryCodes', { count: query.data?.recoveryCodes ?? 0 })}
      actions={query.data && isAdministrator() && id !== account.state.user?.id && <Button small variant="danger" action="reset-factors" onClick={reset}>{t('resetFactors')}</Button>}>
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

function LinkDialog({ user, providers }: { user: Identity['User']; providers: readonly Identity['ProviderSummary'][] }): VNode {
  const form = useForm({ provider: providers[0]?.id ?? '', subject: '' });
  const { provider, subject } = form.values;
  return (
    <FormDialog title={t('link')} submitLabel={t('link')} onSubmit={() => api.put('/v1/users/{user}/links/{provider}', { path: { user: user.id, provider }, body: { subject } })}>
      <SelectField label={t('provider')} options={providers.map(({ id, name }) => [id, name])} {...form.bind('provider')} />
      <TextField label={t('subject')} help={t('subjectHelp')} required {...form.bind('subject')} />
    </FormDialog>
  );
}

function Links({ user }: { user: Identity['User'] }): VNode | null {
  const query = useQuery(async () => ({ ...await api.get('/v1/providers'), ...await api.get('/v1/users/{user}/links', { path: { user: user.id } }) }), [user.id]);
  const providers = query.data?.providers ?? [];
  if (!query.error && providers.length === 0 && !query.data?.links.length) return null;
  const unlink = (provider: string): void => confirmAction({
    title: t('unlinkTitle', { name: user.name }), message: t('unlinkMessage'), label: t('unlink'),
    run: () => api.delete('/v1/users/{user}/links/{provider}', { path: { user: user.id, provider } }),
  });
  return (
    <Card title={t('links')}
      actions={isAdministrator() && providers.length > 0 && <Button small action="link" onClick={() => openDialog(<LinkDialog user={user} providers={providers} />)}>{t('link')}</Button>}>
      <Loaded query={query}>{({ links }) => (
        <DataTable label={t('links')} rows={links} rowKey={(row) => row.issuer} empty={t('noLinks')}
          columns={[
            { header: t('provider'), cell: (row) => providers.find(({ id }) => id === row.provider)?.name ?? row.issuer },
            { header: t('subject'), cell: (row) => <code class="identifier">{row.subject}</code> },
          ]}
          actions={(row) => isAdministrator() && row.provider && <Button small variant="danger" action="unlink" onClick={() => unlink(row.provider)}>{t('unlink')}</Button>} />
      )}</Loaded>
    </Card>
  );
}

export function SignInMethods({ user }: { user: Identity['User'] }): VNode {
  return <div class="columns"><Factors user={user} /><Links user={user} /></div>;
}
