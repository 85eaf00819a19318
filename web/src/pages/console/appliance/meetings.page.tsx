import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { DataTable, Loaded, PageHeader, adminPermissions, api, definePage, formatDateTime, formatNumber, pageLink, useQuery } from '../ui';
import type { PageProps } from '../ui';
import { EncryptionBadge, Meeting } from './meeting';
import { UnreachableNodes } from './unreachable';

const t = consoleText('appliance/meetings');

const listNames = ({ participants }: Admin['Conference']): string[] => (participants ?? []).map(({ name }) => name);

function summarizeNames(names: readonly string[]): string {
  return names.slice(0, 3).join(', ') + (names.length > 3 ? ', …' : '');
}

function MeetingList(): VNode {
  const query = useQuery(() => api.get('/admin/v1/conferences'), [], 5000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <UnreachableNodes nodes={query.data?.unreachable} />
      <Loaded query={query}>{({ conferences }) => (
        <DataTable label={t('title')} rows={conferences} rowKey={({ room }) => room} empty={t('empty')} searchText={(meeting) => [meeting.room, meeting.reference, meeting.node, ...listNames(meeting)].join(' ')}
          columns={[
            { header: t('room'), kind: 'nowrap', cell: ({ room }) => <a href={pageLink('meetings', room)}>{room}</a> },
            { header: t('participants'), kind: 'number', cell: (meeting) => formatNumber(listNames(meeting).length) },
            { header: t('names'), cell: (meeting) => summarizeNames(listNames(meeting)) },
            { header: t('encryption'), cell: (meeting) => <EncryptionBadge meeting={meeting} /> },
            Boolean(conferences?.some(({ node }) => node)) && { header: t('node'), cell: ({ node }) => node },
            { header: t('firstJoin'), kind: 'nowrap', cell: ({ participants }) => formatDateTime(Math.min(...(participants ?? []).map(({ joined }) => Date.parse(joined)))) },
          ]} />
      )}</Loaded>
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
