import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { PageHeader, PagedTable, adminPermissions, api, definePage, formatDateTime, formatNumber, pageLink } from '../ui';
import type { PageProps, PageRequest } from '../ui';
import { EncryptionBadge, Meeting, RecordingBadge } from './meeting';
import { searchMeetings } from './meetingsearch';
import { UnreachableNodes } from './unreachable';

const t = consoleText('appliance/meetings');

function summarizeNames({ participants }: Admin['Conference']): string {
  const names = participants.slice(0, 3).map(({ name, guest }) => (guest ? t('guestName', { name }) : name));
  return names.join(', ') + (participants.length > 3 ? ', …' : '');
}

function MeetingName({ meeting }: { meeting: Admin['Conference'] }): VNode {
  const { room, title } = meeting;
  return <><div class="row"><a href={pageLink('meetings', room)}>{title || room}</a><RecordingBadge meeting={meeting} /></div>{title && <span class="help">{room}</span>}</>;
}

function MeetingList(): VNode {
  const [cluster, setCluster] = useState<{ hasNodes: boolean; unreachable?: Parameters<typeof UnreachableNodes>[0]['nodes'] }>({ hasNodes: false });
  const load = async ({ search, cursor, limit }: PageRequest) => {
    const { conferences, unreachable } = await api.get('/admin/v1/conferences');
    setCluster({ hasNodes: conferences.some(({ node }) => node), unreachable });
    const found = await searchMeetings(conferences, search);
    const end = Number(cursor) + limit;
    return { rows: found.slice(Number(cursor), end), next: end < found.length ? String(end) : '' };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <UnreachableNodes nodes={cluster.unreachable} />
      <PagedTable label={t('title')} load={load} pollMs={5000} searchLabel={t('search')} rowKey={({ room }) => room} empty={t('empty')}
        columns={[
          { header: t('room'), cell: (meeting) => <MeetingName meeting={meeting} /> },
          { header: t('participants'), kind: 'number', cell: ({ participants }) => formatNumber(participants.length) },
          { header: t('names'), cell: summarizeNames },
          { header: t('encryption'), cell: (meeting) => <EncryptionBadge meeting={meeting} /> },
          cluster.hasNodes && { header: t('node'), cell: ({ node }) => node },
          { header: t('firstJoin'), kind: 'nowrap', cell: ({ participants }) => formatDateTime(Math.min(...participants.map(({ joined }) => Date.parse(joined)))) },
        ]} />
    </>
  );
}

function Meetings({ parameters: [room] }: PageProps): VNode {
  return room ? <Meeting room={room} /> : <MeetingList />;
}

export default definePage({
  id: 'meetings', section: 'media', order: 10, title: () => t('title'), component: Meetings,
  access: adminPermissions({ read: 'meetings:read', write: 'meetings:write' }),
});
