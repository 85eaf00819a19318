import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, Card, Details, Loaded, Notice, PageHeader, Stats, adminPermissions, api, confirmAction, definePage, formatBytes, formatDateTime, formatNumber,
  missing, pageLink, useQuery,
} from '../ui';
import { translateFinding } from './findings';
import { FindingText } from './findingtext';
import { UnreachableNodes } from './unreachable';

const t = consoleText('appliance/health');

type NodeHealth = Admin['NodeHealth'];

/** Shows the verdict of /readyz, whose faults are the critical alerts. */
function ReadinessBadge({ node }: { node: NodeHealth }): VNode {
  if (!node.ready) return <Badge tone="danger">{t('notReady')}</Badge>;
  return node.alerts.some(({ severity }) => severity === 'critical') ? <Badge tone="warning">{t('degraded')}</Badge> : <Badge tone="good">{t('ready')}</Badge>;
}

function ServiceBadge({ ready, limited }: { ready: boolean; limited: boolean }): VNode {
  if (!ready) return <Badge tone="danger">{t('serviceDown')}</Badge>;
  return <Badge tone={limited ? 'warning' : 'good'}>{t(limited ? 'degraded' : 'ready')}</Badge>;
}

function NodeCard({ node }: { node: NodeHealth }): VNode {
  return (
    <Card title={node.node} actions={<ReadinessBadge node={node} />}>
      <Details items={[
        Boolean(node.reason) && [t('reason'), node.reason],
        [t('version'), node.version],
        [t('started'), formatDateTime(node.startedAt)],
        [t('load'), `${formatNumber(node.meetings)} / ${formatNumber(node.participants)}`],
        [t('disk'), node.diskFreeBytes < 0 ? missing : formatBytes(node.diskFreeBytes)],
        [t('certificate'), formatDateTime(node.certificateExpiresAt)],
        ...node.services.map(({ name, ready, detail }) => [
          t.value('service', name),
          <><ServiceBadge ready={ready} limited={Boolean(detail)} /> <FindingText text={detail} /></>,
        ] as const),
      ]} />
    </Card>
  );
}

function AcknowledgeRewind(): VNode {
  const confirm = (): void => confirmAction({
    title: t('kind.database_rewound'), message: t('acknowledgeText'), label: t('acknowledge'), danger: false,
    run: () => api.post('/admin/v1/health/acknowledge-rewind'),
  });
  return <Button action="acknowledge-rewind" onClick={confirm}>{t('acknowledge')}</Button>;
}

function Overview({ health: { nodes, unreachable } }: { health: Admin['Health'] }): VNode {
  const alerts = nodes.flatMap(({ node, alerts: ofNode }) => ofNode.map((alert) => ({ node, ...alert }))).sort((a, b) => a.severity.localeCompare(b.severity));
  const ready = nodes.filter((node) => node.ready).length;
  const total = nodes.length + unreachable.length;
  const sum = (field: 'meetings' | 'participants'): string => formatNumber(nodes.reduce((count, node) => count + node[field], 0));
  const meetingsLink = hasPermission('meetings:read') ? pageLink('meetings') : undefined;
  const alertTone = (severity: string): 'danger' | 'warning' => (severity === 'critical' ? 'danger' : 'warning');
  return (
    <>
      <Stats items={[
        { label: t('readyNodes'), value: `${ready} / ${total}`, tone: ready === total ? 'good' : 'danger', href: pageLink('nodes') },
        { label: t('meetings'), value: sum('meetings'), href: meetingsLink },
        { label: t('participants'), value: sum('participants'), href: meetingsLink },
        { label: t('alerts'), value: formatNumber(alerts.length), tone: alerts[0] && alertTone(alerts[0].severity) },
      ]} />
      <UnreachableNodes nodes={unreachable} />
      <Card title={t('alerts')} actions={hasPermission('backups:write') && alerts.some(({ kind }) => kind === 'database_rewound') && <AcknowledgeRewind />}>
        {alerts.length === 0 && <Notice tone="good">{t('noAlerts')}</Notice>}
        {alerts.map(({ node, kind, severity, subject, message, remedy }) => (
          <Notice key={`${node} ${kind} ${subject} ${message}`} tone={alertTone(severity)}
            title={[t(`severity.${severity}`), t.value('kind', kind), total > 1 && node, t.value('service', translateFinding(subject))].filter(Boolean).join(' · ')}>
            <p class="multiline"><FindingText text={message} /></p>
            <p class="multiline muted"><FindingText text={remedy} /></p>
          </Notice>
        ))}
      </Card>
      <div class="columns">{nodes.map((node) => <NodeCard key={node.node} node={node} />)}</div>
    </>
  );
}

function Health(): VNode {
  const query = useQuery(() => api.get('/admin/v1/health'), [], 5000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{(health) => <Overview health={health} />}</Loaded>
    </>
  );
}

export default definePage({ id: 'health', section: 'overview', order: 10, title: () => t('title'), component: Health, access: adminPermissions({ read: 'status:read' }) });
