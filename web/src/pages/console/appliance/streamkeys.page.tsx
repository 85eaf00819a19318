import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, CopyValue, DataTable, Dialog, FormDialog, Loaded, Notice, PageHeader, TextField, adminPermissions, api, common, confirmAction, definePage,
  formatDate, formatDateTime, openDialog, useForm, useQuery,
} from '../ui';
import { SecretNotice } from '../ui/secret';

const t = consoleText('appliance/streamkeys');

const viewerLinkSeconds = 365 * 24 * 60 * 60;

function Setting({ label, value }: { label: string; value: string | undefined }): VNode | null {
  return value ? <div role="group" aria-label={label}><strong>{label}</strong><CopyValue value={value} /></div> : null;
}

function ViewerSettings({ viewer: { link, url, expiresAt } }: { viewer: Admin['IssuedStream'] }): VNode {
  return (
    <>
      <Setting label={t('viewerLink')} value={link} />
      <Setting label={t('whepUrl')} value={url} />
      <p class="help">{t('viewerHelp', { date: formatDate(expiresAt) })}</p>
    </>
  );
}

function KeyDialog({ name, created }: { name: string; created: Admin['CreatedStreamKey'] }): VNode {
  return (
    <Dialog lightDismiss={false} title={t('keyTitle', { name })}>
      <SecretNotice />
      <Setting label={t('key')} value={created.key} />
      <Setting label={t('rtmpUrl')} value={created.rtmpUrl} />
      <Setting label={t('whipUrl')} value={created.whipUrl} />
      {!created.rtmpUrl && <p class="help">{t('noRtmp')}</p>}
      {created.encrypted && <Notice>{t('encrypted')}</Notice>}
      {created.viewer && <ViewerSettings viewer={created.viewer} />}
    </Dialog>
  );
}

function CreateDialog({ name = '', room = '' }: { name?: string; room?: string }): VNode {
  const form = useForm({ name, room });
  const createKey = async (): Promise<void> => {
    const created = await api.post('/admin/v1/stream-keys', { body: form.values });
    openDialog(<KeyDialog name={form.values.name} created={created} />);
  };
  return (
    <FormDialog title={t('create')} submitLabel={common('create')} onSubmit={createKey}>
      <TextField label={t('name')} required maxLength={64} {...form.bind('name')} />
      <TextField label={t('room')} help={t('roomHelp')} maxLength={64} {...form.bind('room')} />
    </FormDialog>
  );
}

function ViewerLinkDialog({ name, room }: { name: string; room: string }): VNode {
  const createLink = async (): Promise<void> => {
    const viewer = await api.post('/admin/v1/conferences/{room}/stream-tokens', { path: { room }, body: { use: 'watch', name, lifetimeSeconds: viewerLinkSeconds } });
    openDialog(<Dialog lightDismiss={false} title={t('newLink')}><ViewerSettings viewer={viewer} /></Dialog>);
  };
  return <FormDialog title={t('newLink')} submitLabel={common('create')} onSubmit={createLink}><p>{t('newLinkMessage')}</p></FormDialog>;
}

function revokeKey(id: string, name: string): void {
  confirmAction({
    title: t('revokeTitle', { name }), message: t('revokeMessage'), label: t('revoke'), done: t('revoked'),
    run: () => api.delete('/admin/v1/grants/{id}', { path: { id } }),
  });
}

function StreamKeys(): VNode {
  const query = useQuery(() => api.get('/admin/v1/grants', { query: { kind: 'stream-key', limit: 1000 } }));
  const mayCreate = hasPermission('meetings:create');
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {mayCreate && <Button variant="primary" action="create" onClick={() => openDialog(<CreateDialog />)}>{t('create')}</Button>}
      </PageHeader>
      <Loaded query={query}>{({ grants }) => (
        <DataTable label={t('title')} rows={grants} rowKey={({ id }) => id} empty={t('empty')}
          columns={[
            { header: t('name'), cell: ({ subject, ended }) => <div class="row"><strong>{subject}</strong>{ended && <Badge tone="danger">{t('ended')}</Badge>}</div> },
            { header: t('room'), kind: 'code', cell: ({ scope }) => scope },
            { header: t('created'), kind: 'nowrap', cell: ({ createdAt }) => createdAt && formatDateTime(createdAt) },
          ]}
          actions={({ id, subject = '', scope = '' }) => (
            <>
              {mayCreate && <Button small action="viewer-link" onClick={() => openDialog(<ViewerLinkDialog name={subject} room={scope} />)}>{t('newLink')}</Button>}
              {mayCreate && <Button small action="add-key" onClick={() => openDialog(<CreateDialog name={subject} room={scope} />)}>{t('addKey')}</Button>}
              <Button small write variant="danger" action="revoke" onClick={() => revokeKey(id, subject)}>{t('revoke')}</Button>
            </>
          )} />
      )}</Loaded>
    </>
  );
}

export default definePage({
  id: 'stream-keys', section: 'media', order: 38, title: () => t('title'), component: StreamKeys,
  access: adminPermissions({ read: 'tokens:read', write: 'tokens:revoke' }),
});
