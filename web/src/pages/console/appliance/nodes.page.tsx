import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, Card, DataTable, Loaded, Notice, PageHeader, adminPermissions, api, common, confirmAction, definePage, formatNumber, formatPercent, missing, useQuery,
} from '../ui';
import { translateFinding } from './findings';

const t = consoleText('appliance/nodes');

type Node = Admin['Node'];

const stateTones = { alive: 'good', draining: 'warning', failed: 'danger', left: 'neutral' } as const;

function DrainState({ name }: { name: string }): VNode {
  const { data } = useQuery(() => api.get('/admin/v1/nodes/{name}/drain', { path: { name } }), [name], 2000);
  return <Badge tone="warning">{t(data?.done ? 'drained' : 'state.draining')}</Badge>;
}

function NodeState({ node: { state, strandedClients } }: { node: Node }): VNode {
  return strandedClients ? <Badge tone="danger">{t('state.stranded')}</Badge> : <Badge tone={stateTones[state]}>{t(`state.${state}`)}</Badge>;
}

/** Names the node's scarcest resource with its used share. */
function describeLoad({ cpu, resource, resourceUsed = 0 }: Node): string {
  const isShared = (resource === 'uplink' || resource === 'cpu_quota') && resourceUsed > cpu;
  return isShared ? t(`load.${resource}`, { share: formatPercent(resourceUsed) }) : t('load.threads', { share: formatPercent(cpu) });
}

function NodeActions({ node: { name, state, witnessOnly } }: { node: Node }): VNode | null {
  const drain = (): void => confirmAction({
    title: t('drainTitle', { name }), message: t('drainMessage'), label: t('drain'), danger: false,
    run: () => api.put('/admin/v1/nodes/{name}/drain', { path: { name } }),
  });
  const remove = (): void => confirmAction({
    title: t('removeTitle', { name }), message: t('removeMessage'), label: common('remove'),
    run: () => api.delete('/admin/v1/nodes/{name}', { path: { name } }),
  });
  if (state === 'draining') return <Button small write action="resume" onClick={() => api.delete('/admin/v1/nodes/{name}/drain', { path: { name } })}>{t('resume')}</Button>;
  if (state === 'alive') return witnessOnly ? null : <Button small write action="drain" onClick={drain}>{t('drain')}</Button>;
  return hasPermission('cluster:write') ? <Button small variant="danger" action="remove" onClick={remove}>{common('remove')}</Button> : null;
}

function FindingText({ english }: { english: string }): VNode {
  const text = translateFinding(english);
  return <span lang={text === english ? 'en' : undefined}>{text.split('`').map((part, i) => (i % 2 ? <code key={i}>{part}</code> : part))}</span>;
}

function Findings({ topic, findings }: { topic: 'singlePoints' | 'unobserved'; findings: readonly Admin['RedundancyFinding'][] }): VNode {
  return (
    <Card title={t(topic)} description={t(`${topic}Hint`)}>
      <DataTable label={t(topic)} rows={findings} rowKey={({ found }) => found} empty={t('noFindings')}
        columns={[
          { header: t('finding'), cell: ({ found }) => <FindingText english={found} /> },
          { header: t('remedy'), cell: ({ remedy }) => <FindingText english={remedy} /> },
        ]} />
    </Card>
  );
}

function Cluster({ cluster: { member, nodes, redundant, redundancy, singlePoints = [], unobserved = [] } }: { cluster: Admin['ClusterStatus'] }): VNode {
  const verdict = singlePoints.length > 0 ? 'hasSinglePoints' : 'redundant';
  const reasons = redundancy.split('; ').map((reason) => <p key={reason}><FindingText english={reason} /></p>);
  return (
    <>
      {!member && <Notice title={t('standalone')}>{t('standaloneHint')}</Notice>}
      {member && <Notice tone={redundant && verdict === 'redundant' ? 'good' : 'warning'} title={t(redundant ? verdict : 'notRedundant')}>{!redundant && reasons}</Notice>}
      <DataTable label={t('title')} rows={nodes} rowKey={(node) => node.name} empty={t('empty')}
        columns={[
          { header: t('node'), kind: 'nowrap', cell: (node) => <><strong>{node.name}</strong> {node.self && <Badge>{t('self')}</Badge>} {node.witnessOnly && <Badge>{t('witness')}</Badge>}</> },
          { header: common('status'), cell: (node) => (member && node.state === 'draining' ? <DrainState name={node.name} /> : <NodeState node={node} />) },
          member && { header: t('location'), cell: (node) => [node.region, node.zone].filter(Boolean).join(' / ') || missing },
          { header: t('meetings'), kind: 'number', cell: (node) => formatNumber(node.meetings) },
          { header: t('sessions'), kind: 'number', cell: (node) => `${formatNumber(node.sessions)} / ${formatNumber(node.maxSessions)}` },
          member && { header: t('standby'), kind: 'number', cell: (node) => formatNumber(node.standbySessions) },
          { header: t('load'), kind: 'number', cell: describeLoad },
          { header: t('version'), cell: (node) => node.version || missing },
        ]}
        actions={member ? (node) => <NodeActions node={node} /> : undefined} />
      {member && <Findings topic="singlePoints" findings={singlePoints} />}
      {member && <Findings topic="unobserved" findings={unobserved} />}
    </>
  );
}

function Nodes(): VNode {
  const query = useQuery(() => api.get('/admin/v1/cluster'), [], 2000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{(cluster) => <Cluster cluster={cluster} />}</Loaded>
    </>
  );
}

export default definePage({
  id: 'nodes', section: 'system', order: 10, feature: 'cluster', title: () => t('title'), component: Nodes,
  access: adminPermissions({ read: 'status:read', write: 'nodes:write' }),
});
