import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { Badge, Button, DataTable, Loaded, PageHeader, adminPermissions, api, confirmAction, definePage, formatBytes, formatNumber, formatTime, useQuery } from '../ui';
import { UnreachableNodes } from './unreachable';

const t = consoleText('appliance/turn');

type Allocation = Admin['Allocation'];

function relayedBytes({ relays }: Allocation, direction: 'upBytes' | 'downBytes'): string {
  return formatBytes((relays ?? []).reduce((sum, relay) => sum + relay[direction], 0));
}

function endAllocation({ id, client }: Allocation): void {
  confirmAction({
    title: t('endTitle'), message: t('endMessage', { client }), label: t('end'), done: t('ended'),
    run: () => api.delete('/admin/v1/turn/allocations/{id}', { path: { id } }),
  });
}

function Allocations(): VNode {
  const query = useQuery(() => api.get('/admin/v1/turn/allocations'), [], 5000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <UnreachableNodes nodes={query.data?.unreachable} />
      <Loaded query={query}>{({ allocations }) => (
        <DataTable label={t('title')} rows={allocations} rowKey={(row) => row.id} empty={t('empty')} emptyHint={t('emptyHint')}
          searchText={(row) => `${row.user} ${row.client} ${row.relayed} ${row.node ?? ''}`}
          columns={[
            { header: t('user'), cell: (row) => row.user },
            { header: t('client'), kind: 'nowrap', cell: (row) => <><code>{row.client}</code> <Badge>{row.transport.toUpperCase()}</Badge></> },
            { header: t('relayed'), kind: 'code', cell: (row) => row.relayed },
            Boolean(allocations?.some((row) => row.node)) && { header: t('node'), cell: (row) => row.node },
            { header: t('up'), kind: 'number', cell: (row) => relayedBytes(row, 'upBytes') },
            { header: t('down'), kind: 'number', cell: (row) => relayedBytes(row, 'downBytes') },
            { header: t('dropped'), kind: 'number', cell: (row) => formatNumber(row.noPermission + row.overBandwidth) },
            { header: t('expires'), kind: 'nowrap', cell: (row) => formatTime(row.expires) },
          ]}
          actions={(row) => <Button small write variant="danger" action="end" onClick={() => endAllocation(row)}>{t('end')}</Button>} />
      )}</Loaded>
    </>
  );
}

export default definePage({
  id: 'turn', section: 'media', order: 30, title: () => t('title'), component: Allocations,
  access: adminPermissions({ read: 'turn:read', write: 'turn:write', feature: 'turn' }),
});
