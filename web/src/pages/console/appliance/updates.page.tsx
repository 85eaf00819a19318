import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { unlessEdge } from '../page';
import { hasPermission } from '../session';
import { SettingsCard } from '../settings/card';
import {
  Badge, Button, Card, DataTable, Details, Loaded, Notice, PageHeader, adminPermissions, api, common, confirmAction, definePage, formatDateTime, missing,
  showToast, useQuery,
} from '../ui';

const t = consoleText('appliance/updates');

type Status = Admin['UpdateStatus'];

function Cause({ text }: { text: string }): VNode {
  return <p class="multiline" lang="en">{text}</p>;
}

function Summary({ status }: { status: Status }): VNode | null {
  const { feed, upgrading, failure, requested, available, checkedAt, checkError } = status;
  if (!feed) return <Notice>{t('noFeed')}</Notice>;
  if (upgrading) return <Notice title={t('upgrading', { node: upgrading })} />;
  if (failure) return <Notice tone="danger" title={t('failed', { node: failure.node, version: failure.version })}><Cause text={failure.error} /></Notice>;
  if (available) return <Notice title={requested ? t('requested') : t('available', { version: available })} />;
  return checkedAt && !checkError ? <Notice tone="good" title={t('current')} /> : null;
}

function NodeState({ node, status }: { node: Admin['NodeVersion']; status: Status }): VNode {
  if (node.name === status.upgrading) return <Badge>{t('nodeUpgrading')}</Badge>;
  if (node.outdated) return <Badge tone="warning">{t(node.witnessOnly ? 'nodeManual' : 'nodeOutdated')}</Badge>;
  return status.checkedAt && !status.checkError ? <Badge tone="good">{t('nodeCurrent')}</Badge> : <>{missing}</>;
}

function Actions({ status: { available: version, reportOnly, requested, upgrading } }: { status: Status }): VNode {
  const check = (): Promise<void> => api.post('/admin/v1/update/check').then(() => showToast(t('checked')));
  const install = (wanted: string): void => confirmAction({
    title: t('confirmTitle', { version: wanted }), message: t('confirmText'), label: t('install'), danger: false,
    run: () => api.post('/admin/v1/update/install', { query: { version: wanted } }),
  });
  return (
    <>
      <Button write action="check" onClick={check}>{t('check')}</Button>
      {version && !reportOnly && !requested && !upgrading && (
        <Button write variant="primary" action="upgrade" onClick={() => install(version)}>{t('install')}</Button>
      )}
    </>
  );
}

function Updates(): VNode {
  const query = useQuery(() => api.get('/admin/v1/update'), [], 2000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>{query.data?.feed && <Actions status={query.data} />}</PageHeader>
      <Loaded query={query}>{(status) => (
        <>
          <Summary status={status} />
          {status.checkError && <Notice tone="warning" title={t('checkFailed')}><Cause text={status.checkError} /></Notice>}
          {status.reportOnly && <Notice title={t('reportOnly')}><Cause text={status.reportOnly} /></Notice>}
          {status.waitingFor && !status.reportOnly && <Notice tone="warning" title={t('waiting')}><Cause text={status.waitingFor} /></Notice>}
          <DataTable label={t('nodes')} rows={status.nodes} rowKey={({ name }) => name} empty={missing}
            columns={[
              { header: common('name'), cell: ({ name }) => name },
              { header: t('version'), cell: ({ version }) => <code class="multiline">{version}</code> },
              { header: common('status'), cell: (node) => <NodeState node={node} status={status} /> },
            ]} />
          {status.feed && (
            <Card>
              <Details items={[
                [t('feed'), <code key="feed" class="multiline">{status.feed}</code>],
                [t('checkedAt'), formatDateTime(status.checkedAt)],
                [t('window'), status.window ?? missing],
              ]} />
            </Card>
          )}
          {status.feed && !status.reportOnly && hasPermission('config:write') && (
            <SettingsCard title={t('automatic')} fields={[{ key: 'update.window', label: t('window'), hint: t('windowHint') }]} />
          )}
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({
  id: 'updates', section: 'system', order: 15, title: () => t('title'), component: Updates,
  access: unlessEdge(adminPermissions({ read: 'status:read', write: 'nodes:write' })),
});
