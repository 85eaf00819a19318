import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { failureOf } from '../../../lib/api';
import { readClientOrigin } from '../accounts/names';
import { administrators } from '../accounts/parts';
import type { Identity } from '../api/schema';
import {
  Badge, Button, Card, CopyValue, DataTable, Dialog, Loaded, Notice, PageHeader, Stats, api, common, confirmAction, definePage, formatDateTime, formatNumber,
  navigate, openDialog, pageLink, showToast, useQuery,
} from '../ui';
import { SecretNotice } from '../ui/secret';
import type { PageProps } from '../ui';
import { DirectoryForm } from './directoryform';
import { Findings } from './findings';
import { ProvisioningReport } from './report';

const shared = consoleText('accounts/shared');
const t = consoleText('authentication/directories');

type Directory = Identity['DirectoryConnection'];
type SyncReport = Identity['SyncReport'];

const canOnlyDisable = (tokenEnded: string): boolean => tokenEnded === 'account-ended' || tokenEnded === 'role-lost';

function Status({ directory: { paused, running, lastSync, tokenEnded } }: { directory: Directory }): VNode {
  if (tokenEnded) return <Badge tone="danger">{t(canOnlyDisable(tokenEnded) ? 'onlyDisables' : 'stopped')}</Badge>;
  if (paused || running) return <Badge>{t(paused ? 'paused' : 'running')}</Badge>;
  const outcome = lastSync?.outcome ?? 'succeeded';
  return outcome === 'succeeded' ? <Badge tone="good">{t('active')}</Badge> : <Badge tone="danger">{t(`outcome.${outcome}`)}</Badge>;
}

function DirectoryList(): VNode {
  const query = useQuery(() => api.get('/v1/directories'), [], 10_000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {(['scim', 'ldap', 'csv'] as const).map((type) => <Button key={type} write action={`add-${type}`} onClick={() => navigate('directories', type)}>{t(`add.${type}`)}</Button>)}
      </PageHeader>
      <Loaded query={query}>{({ directories }) => (
        <DataTable label={t('title')} rows={directories} rowKey={(row) => row.id} empty={t('empty')} emptyHint={<a href={pageLink('users', 'import')}>{t('importHint')}</a>}
          columns={[
            { header: common('name'), cell: (row) => <a href={pageLink('directories', row.id)}>{row.name}</a> },
            { header: t('type'), cell: (row) => row.type.toUpperCase() },
            { header: common('status'), cell: (row) => <Status directory={row} /> },
            { header: shared('users'), kind: 'number', cell: (row) => formatNumber(row.users) },
            { header: shared('groups'), kind: 'number', cell: (row) => formatNumber(row.groups) },
            { header: t('lastSuccess'), kind: 'nowrap', cell: (row) => formatDateTime(row.lastSuccess) },
          ]} />
      )}</Loaded>
    </>
  );
}

/** The identity service's own URL is its OAuth issuer, and is empty without that listener. */
function ScimUrl({ viaAppliance = false }: { viaAppliance?: boolean | undefined }): VNode {
  const query = useQuery(async () => (viaAppliance ? readClientOrigin() : (await api.get('/v1/oauth/clients', { query: { limit: 1 } })).issuer), [viaAppliance]);
  return (
    <div class="field">
      <strong>{t('scimUrl')}</strong>
      <Loaded query={query}>{(origin) => (origin ? <CopyValue value={`${origin}/scim/v2`} /> : <Notice tone="warning">{t('noListener')}</Notice>)}</Loaded>
    </div>
  );
}

function TokenDialog({ directory: { name, token = '', viaAppliance } }: { directory: Directory }): VNode {
  return (
    <Dialog lightDismiss={false} title={name}>
      <p>{t('scimHelp')}</p>
      <ScimUrl viaAppliance={viaAppliance} />
      <div class="field"><strong>{t('token')}</strong><CopyValue value={token} /></div>
      <SecretNotice />
    </Dialog>
  );
}

/** A new SCIM directory, whose token its page shows once. The shell closes dialogs when the route changes. */
let created: Directory | undefined;

function showCreatedToken(): void {
  if (created?.token) openDialog(<TokenDialog directory={created} />);
  created = undefined;
}

function NewDirectory({ type }: { type: Directory['type'] }): VNode {
  const handleCreated = (directory: Directory): void => {
    created = directory;
    navigate('directories', directory.id);
  };
  return (
    <>
      <PageHeader title={t(`add.${type}`)} description={t(`description.${type}`)} back={{ href: pageLink('directories'), label: t('title') }} />
      <Card><DirectoryForm settings={{ name: '', type, paused: type === 'ldap' }} onCreated={handleCreated} /></Card>
    </>
  );
}

async function synchronize({ id }: Directory, body: Identity['SyncRequest']): Promise<void> {
  // The response to a long synchronization comes as late as the channel's timeout. The page polls for the result.
  const result: Pick<Directory, 'running' | 'lastSync' | 'lastDryRun'> = await api.post('/v1/directories/{directory}/sync', { path: { directory: id }, body })
    .catch((error: unknown) => (failureOf(error).cause === 'timed-out' ? { running: true } : Promise.reject(error)));
  const outcome = (body.dryRun ? result.lastDryRun : result.lastSync)?.outcome ?? 'succeeded';
  if (result.running) showToast(t('stillRunning'));
  else if (outcome === 'succeeded') showToast(t(body.dryRun ? 'dryRunDone' : 'syncDone'));
  else showToast(t(`outcome.${outcome}`), 'danger');
}

function SyncCard({ directory, report, dryRun }: { directory: Directory; report: SyncReport; dryRun: boolean }): VNode {
  const count = formatNumber(report.removals);
  const confirmRemovals = (): void => confirmAction({
    title: t('confirmRemovalsTitle', { count }), message: t('confirmRemovalsMessage'), label: t('confirmRemovals'), run: () => synchronize(directory, { allowRemovals: report.removals }),
  });
  return (
    <Card title={t(dryRun ? 'lastDryRun' : 'lastSync')} description={formatDateTime(report.finished)}>
      {report.outcome === 'blocked' && (
        <Notice tone="warning" title={t('blockedTitle', { count })}>
          <p>{t('blockedMessage')}</p>
          <Button small write variant="danger" action="confirm-removals" onClick={confirmRemovals}>{t('confirmRemovals')}</Button>
        </Notice>
      )}
      {report.outcome === 'failed'
        ? <Notice tone="danger" title={t('outcome.failed')}><p lang="en">{report.error}</p><p lang="en">{report.hint}</p></Notice>
        : <ProvisioningReport report={report} />}
    </Card>
  );
}

function Actions({ directory }: { directory: Directory }): VNode {
  const { id, name, type } = directory;
  const path = { directory: id };
  const test = async (): Promise<void> => {
    const { ok, steps } = await api.post('/v1/directories/{directory}/test', { path });
    openDialog(<Dialog wide title={t('testResult')}><Findings ok={ok} findings={steps.map((step) => ({ ...step, name: step.step }))} /></Dialog>);
  };
  const replaceToken = (): void => confirmAction({
    title: t('replaceTitle'), message: t('replaceMessage'), label: t('replaceToken'),
    run: async () => openDialog(<TokenDialog directory={await api.post('/v1/directories/{directory}/token', { path })} />),
  });
  const confirmDeletion = (): void => confirmAction({
    title: t('deleteTitle', { name }), message: <><p>{t('deleteMessage')}</p>{directory.ldap?.passwordSignIn && <p>{t('deletePasswords')}</p>}</>,
    label: common('delete'), run: () => api.delete('/v1/directories/{directory}', { path }).then(() => navigate('directories')),
  });
  return (
    <>
      {type === 'ldap' && (
        <>
          <Button write action="test" onClick={test}>{t('test')}</Button>
          <Button write action="dry-run" onClick={() => synchronize(directory, { dryRun: true })}>{t('dryRun')}</Button>
          <Button write variant="primary" action="sync" onClick={() => synchronize(directory, {})}>{t('sync')}</Button>
        </>
      )}
      {type === 'scim' && <Button write action="replace-token" onClick={replaceToken}>{t('replaceToken')}</Button>}
      <Button write variant="danger" action="delete" onClick={confirmDeletion}>{common('delete')}</Button>
    </>
  );
}

function DirectoryDetails({ id }: { id: string }): VNode {
  const query = useQuery(() => api.get('/v1/directories/{directory}', { path: { directory: id } }), [id], 3000);
  useEffect(showCreatedToken, []);
  return (
    <Loaded query={query}>{(directory) => {
      const { lastSync, lastDryRun } = directory;
      const showsDryRun = lastDryRun && Date.parse(lastDryRun.finished) > Date.parse(lastSync?.finished ?? '1970');
      return (
        <>
          <PageHeader title={directory.name} description={<span class="row">{directory.type.toUpperCase()}<Status directory={directory} /></span>} back={{ href: pageLink('directories'), label: t('title') }}>
            <Actions directory={directory} />
          </PageHeader>
          {directory.tokenEnded && <Notice tone="danger">{t(canOnlyDisable(directory.tokenEnded) ? 'tokenLostIssuer' : 'tokenEnded')}</Notice>}
          <Stats items={[
            { label: shared('users'), value: formatNumber(directory.users) }, { label: shared('groups'), value: formatNumber(directory.groups) },
            { label: t('lastSuccess'), value: formatDateTime(directory.lastSuccess) },
          ]} />
          {directory.type === 'scim' && <Card><ScimUrl viaAppliance={directory.viaAppliance} /></Card>}
          {directory.confirmationCode && <Card title={t('confirmationCode')} description={t('confirmationHelp')}><CopyValue value={directory.confirmationCode} /></Card>}
          {showsDryRun && <SyncCard directory={directory} report={lastDryRun} dryRun />}
          {lastSync && <SyncCard directory={directory} report={lastSync} dryRun={false} />}
          <Card title={t('settings')}><DirectoryForm id={id} settings={directory} /></Card>
        </>
      );
    }}</Loaded>
  );
}

function Directories({ parameters: [id] }: PageProps): VNode {
  if (id === 'scim' || id === 'ldap' || id === 'csv') return <NewDirectory type={id} />;
  return id ? <DirectoryDetails id={id} /> : <DirectoryList />;
}

export default definePage({ id: 'directories', section: 'authentication', order: 20, title: () => t('title'), access: administrators, component: Directories });
