import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, Card, CheckboxGroup, DataTable, Details, FormDialog, Loaded, NumberField, PageHeader, TextField, adminPermissions, api, common, confirmAction,
  definePage, formatDate, formatDateTime, openDialog, showSecret, useForm, useQuery,
} from '../ui';
import { lookUpActors } from './actors';

const grants = consoleText('appliance/grants');
const t = consoleText('appliance/tokens');

function CreateDialog({ available }: { available: readonly Admin['Role'][] }): VNode {
  const form = useForm({ name: '', roles: [] as readonly string[], days: 90 });
  const grantable = available.filter(({ permissions }) => permissions?.every(hasPermission));
  const create = async (): Promise<void> => {
    const { name, roles, days } = form.values;
    if (roles.length === 0) throw new Error(t('noRole'));
    const { token } = await api.post('/admin/v1/admin-tokens', { body: { name, roles, lifetimeSeconds: days * 86_400 } });
    showSecret(t('secretTitle', { name }), token);
  };
  return (
    <FormDialog title={t('create')} submitLabel={common('create')} onSubmit={create}>
      <TextField label={common('name')} help={t('nameHelp')} required pattern="[A-Za-z0-9][A-Za-z0-9._\-]*" maxLength={64} {...form.bind('name')} />
      <CheckboxGroup label={t('roles')} help={t('rolesHelp')} options={grantable.map(({ name }) => [name, t.value('role', name)])} {...form.bind('roles')} />
      <NumberField label={t('lifetime')} required min={1} max={3650} {...form.bind('days')} />
    </FormDialog>
  );
}

function revokeToken(name: string): void {
  confirmAction({
    title: t('revokeTitle', { name }), message: t('revokeMessage'), label: t('revoke'), done: t('revoked'),
    run: () => api.delete('/admin/v1/admin-tokens/{name}', { path: { name } }),
  });
}

function Tokens(): VNode {
  const query = useQuery(() => api.get('/admin/v1/admin-tokens'));
  const creators = query.data?.tokens.map(({ createdBy }) => createdBy) ?? [];
  const names = useQuery(() => lookUpActors(creators), creators);
  const roles = useQuery(() => api.get('/admin/v1/roles'));
  const available = roles.data?.roles;
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {available && hasPermission('tokens:create') && (
          <Button variant="primary" action="create" onClick={() => openDialog(<CreateDialog available={available} />)}>{t('create')}</Button>
        )}
      </PageHeader>
      <Loaded query={query}>{({ tokens }) => (
        <DataTable label={t('title')} rows={tokens} rowKey={({ name }) => name} empty={t('empty')} emptyHint={t('emptyHint')}
          columns={[
            { header: common('name'), cell: ({ name }) => <strong>{name}</strong> },
            { header: t('roles'), cell: (token) => <div class="row">{token.roles?.map((role) => <Badge key={role}>{t.value('role', role)}</Badge>)}</div> },
            { header: t('created'), kind: 'nowrap', cell: ({ createdAt }) => formatDate(createdAt) },
            { header: t('createdBy'), cell: ({ createdBy }) => names.data?.get(createdBy) ?? createdBy },
            { header: t('expires'), kind: 'nowrap', cell: ({ expiresAt, ended }) => (ended || Date.parse(expiresAt) < Date.now() ? <Badge tone="danger">{ended ? grants.value('ended', ended) : t('expired')}</Badge> : formatDate(expiresAt)) },
            { header: t('lastUsed'), kind: 'nowrap', cell: ({ lastUsedAt }) => formatDateTime(lastUsedAt) },
          ]}
          actions={({ name }) => <Button small write variant="danger" action="revoke" onClick={() => revokeToken(name)}>{t('revoke')}</Button>} />
      )}</Loaded>
      <Card title={t('permissions')}>
        <Loaded query={roles}>{(list) => (
          <Details items={list.roles.map(({ name, permissions }) => [t.value('role', name), <code>{permissions?.join(', ')}</code>])} />
        )}</Loaded>
      </Card>
    </>
  );
}

export default definePage({
  id: 'admin-tokens', section: 'authentication', order: 60, title: () => t('title'), component: Tokens,
  access: adminPermissions({ read: 'tokens:read', write: 'tokens:revoke' }),
});
