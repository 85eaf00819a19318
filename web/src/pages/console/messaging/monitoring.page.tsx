import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { lookUpNames } from '../accounts/names';
import { NameCell } from '../accounts/parts';
import { Badge, Card, DataTable, Loaded, PageHeader, PagedTable, api, common, definePage, formatDateTime, formatNumber, pageLink, useQuery } from '../ui';
import type { Messaging } from '../api/schema';
import type { PageRequest } from '../ui';
import { complianceAccess } from './access';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/monitoring');

async function loadAlerts({ cursor, limit }: PageRequest): Promise<{ rows: (Messaging['Alert'] & { senderName: string })[]; next?: string }> {
  const { alerts, more } = await api.get('/api/v1/messaging/alerts', { query: { order: 'newest', after: cursor, limit } });
  const names = await lookUpNames(alerts.map((alert) => alert.sender));
  return { rows: alerts.map((alert) => ({ ...alert, senderName: names.get(alert.sender)?.label ?? alert.sender })), next: more ? alerts.at(-1)?.id : undefined };
}

function Monitoring(): VNode {
  const query = useQuery(() => api.get('/api/v1/messaging/feeds'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('feeds')}>
        <Loaded query={query}>{({ feeds }) => (
          <DataTable label={t('feeds')} rows={feeds} rowKey={(row) => row.name} empty={t('noFeeds')}
            columns={[
              { header: common('name'), cell: (row) => row.name.split('/')[1] },
              { header: t('kind'), cell: (row) => t.value('kind', row.name.split('/')[0] ?? '') },
              { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatDateTime(row.seen) },
              { header: t('pending'), kind: 'number', cell: (row) => formatNumber(row.pending) },
            ]} />
        )}</Loaded>
      </Card>
      <Card title={t('alerts')} description={t('alertsDescription')}>
        <PagedTable label={t('alerts')} load={loadAlerts} rowKey={(row) => row.id} empty={t('noAlerts')}
          columns={[
            { header: shared('time'), kind: 'nowrap', cell: (row) => formatDateTime(row.time) },
            { header: t('action'), cell: (row) => <Badge tone={row.action === 'delete' ? 'danger' : 'warning'}>{t(`action.${row.action}`)}</Badge> },
            { header: t('rule'), cell: (row) => <NameCell name={row.rule} detail={row.provider} /> },
            { header: t('sender'), cell: (row) => row.senderName },
            { header: t('message'), kind: 'code', cell: (row) => <><a href={pageLink('ediscovery', row.space)}>{row.space}</a> #{row.sequence}</> },
          ]} />
      </Card>
    </>
  );
}

export default definePage({ id: 'dlp', section: 'compliance', order: 60, feature: 'content', title: () => t('title'), access: complianceAccess, component: Monitoring });
