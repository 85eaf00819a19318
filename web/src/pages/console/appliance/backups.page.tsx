import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { unlessEdge } from '../page';
import { hasFeature } from '../session';
import {
  Badge, Button, Card, DataTable, Dialog, Loaded, PageHeader, adminPermissions, api, common, definePage, formatBytes, formatDateTime, missing, openDialog, showToast, useQuery,
} from '../ui';

const t = consoleText('appliance/backups');

type Backup = Admin['BackupStatus'];
type BackupSet = Admin['BackupSet'];

function BackupState({ backup: { error, verifyError, lastBackupAt } }: { backup: Backup }): VNode {
  if (error || verifyError) return <><Badge tone="danger">{t(error ? 'failed' : 'verifyFailed')}</Badge><p class="help multiline" lang="en">{error || verifyError}</p></>;
  return lastBackupAt ? <Badge tone="good">{t('ok')}</Badge> : <Badge>{t('pending')}</Badge>;
}

function FilesDialog({ backup: { service, destination } }: { backup: Backup }): VNode {
  const query = useQuery(() => api.get('/admin/v1/backups/files', { query: { service: service as 'core', destination } }));
  return (
    <Dialog wide title={`${t.value('service', service)} · ${destination}`}>
      <Loaded query={query}>{({ files }) => (
        <DataTable label={t('files')} rows={files} rowKey={({ name }) => name} empty={t('noFiles')} pageSize={10}
          columns={[
            { header: t('created'), kind: 'nowrap', cell: ({ createdAt }) => formatDateTime(createdAt) },
            { header: t('kind'), kind: 'nowrap', cell: ({ full }) => t(full ? 'full' : 'incremental') },
            { header: common('name'), cell: ({ name }) => <code>{name}</code> },
          ]} />
      )}</Loaded>
    </Dialog>
  );
}

function SetState({ state }: Pick<BackupSet, 'state'>): VNode {
  if (state === 'running') return <Badge>{t('running')}</Badge>;
  return <Badge tone={state === 'complete' ? 'good' : 'danger'}>{t(state)}</Badge>;
}

function SetDialog({ set: { createdAt, destination, parts } }: { set: BackupSet }): VNode {
  return (
    <Dialog wide title={`${formatDateTime(createdAt)} · ${destination}`}>
      <DataTable label={t('contents')} rows={parts} rowKey={({ service }) => service} empty={t('noFiles')}
        columns={[
          { header: t('service'), kind: 'nowrap', cell: ({ service }) => t.value('service', service) },
          { header: common('status'), cell: ({ state, error }) => <><SetState state={state} />{error && <p class="help multiline" lang="en">{error}</p>}</> },
          { header: common('name'), cell: ({ file }) => (file ? <code class="multiline">{file}</code> : missing) },
          { header: t('size'), kind: 'number', cell: ({ bytes }) => (bytes > 0 ? formatBytes(bytes) : missing) },
        ]} />
    </Dialog>
  );
}

function SetTable({ sets }: { sets: readonly BackupSet[] }): VNode {
  return (
    <DataTable label={t('sets')} rows={sets} rowKey={({ createdAt, destination }) => `${createdAt} ${destination}`} empty={t('pending')} pageSize={5}
      columns={[
        { header: t('created'), kind: 'nowrap', cell: ({ createdAt }) => formatDateTime(createdAt) },
        { header: t('destination'), cell: ({ destination }) => <code class="multiline">{destination}</code> },
        { header: common('status'), cell: ({ state }) => <SetState state={state} /> },
        { header: t('services'), kind: 'number', cell: ({ parts }) => `${parts.filter(({ state }) => state === 'complete').length} / ${parts.length}` },
        { header: t('size'), kind: 'number', cell: ({ parts }) => formatBytes(parts.reduce((sum, { bytes }) => sum + bytes, 0)) },
      ]}
      actions={(set) => <Button small action="contents" onClick={() => openDialog(<SetDialog set={set} />)}>{t('contents')}</Button>} />
  );
}

function ServiceTable({ backups }: { backups: readonly Backup[] }): VNode {
  return (
    <DataTable label={t('services')} rows={backups} rowKey={({ service, destination }) => `${service} ${destination}`} empty={t('empty')} emptyHint={t('emptyHint')}
      columns={[
        { header: t('service'), kind: 'nowrap', cell: ({ service }) => t.value('service', service) },
        { header: t('destination'), cell: ({ destination }) => <code class="multiline">{destination}</code> },
        { header: common('status'), cell: (backup) => <BackupState backup={backup} /> },
        { header: t('last'), kind: 'nowrap', cell: ({ lastBackupAt }) => formatDateTime(lastBackupAt) },
        { header: t('size'), kind: 'number', cell: ({ bytes }) => (bytes > 0 ? formatBytes(bytes) : missing) },
        { header: t('verified'), kind: 'nowrap', cell: ({ verifiedAt }) => formatDateTime(verifiedAt) },
      ]}
      actions={(backup) => <Button small action="files" onClick={() => openDialog(<FilesDialog backup={backup} />)}>{t('files')}</Button>} />
  );
}

/** Measures again after each set, and not with every poll, because that lists the whole destination. */
function DestinationTable({ sets }: { sets: readonly BackupSet[] }): VNode {
  const query = useQuery(() => api.get('/admin/v1/backups/destinations'), [sets.find(({ state }) => state !== 'running')?.createdAt]);
  return (
    <Loaded query={query}>{({ destinations }) => (
      <DataTable label={t('space')} rows={destinations} rowKey={({ destination }) => destination} empty={t('empty')}
        columns={[
          { header: t('destination'), cell: ({ destination, error }) => <><code class="multiline">{destination}</code>{error && <p class="help multiline" lang="en">{error}</p>}</> },
          { header: t('used'), kind: 'number', cell: ({ usedBytes, error }) => (error ? missing : formatBytes(usedBytes)) },
          { header: t('free'), kind: 'number', cell: ({ freeBytes }) => (freeBytes === undefined ? missing : formatBytes(freeBytes)) },
        ]} />
    )}</Loaded>
  );
}

function Backups(): VNode {
  const query = useQuery(() => api.get('/admin/v1/backups'), [], 3000);
  const backUp = (): Promise<void> => api.post('/admin/v1/backups').then(() => showToast(t('requested')));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {hasFeature('backups') && <Button write variant="primary" action="back-up" onClick={backUp}>{t('backUp')}</Button>}
      </PageHeader>
      <Loaded query={query}>{({ backups, sets }) => (backups.length === 0 ? <ServiceTable backups={backups} /> : (
        <>
          <Card title={t('sets')} description={t('setsHint')}><SetTable sets={sets} /></Card>
          <Card title={t('space')} description={t('spaceHint')}><DestinationTable sets={sets} /></Card>
          <Card title={t('services')}><ServiceTable backups={backups} /></Card>
        </>
      ))}</Loaded>
    </>
  );
}

export default definePage({
  id: 'backups', section: 'backups', order: 10, title: () => t('title'), component: Backups,
  access: unlessEdge(adminPermissions({ read: 'status:read', write: 'backups:write' })),
});
