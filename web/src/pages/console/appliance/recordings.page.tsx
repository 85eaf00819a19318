import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import {
  Badge, Button, DataTable, Loaded, Notice, PageHeader, TextField, adminPermissions, api, common, confirmAction, definePage, download, formatBytes, formatDateTime,
  formatDuration, missing, useDebounced, useForm, useQuery,
} from '../ui';
import { lookUpActors } from './actors';
import { UnreachableNodes } from './unreachable';

const t = consoleText('appliance/recordings');

type Recording = Admin['StoredRecording'];

const limit = 500;
const stateTones = { none: 'neutral', preparing: 'warning', ready: 'good', failed: 'danger', unavailable: 'neutral' } as const;

function RecordingState({ recording: { video: { state, reason }, incomplete, tracksDeleted, tracksKept } }: { recording: Recording }): VNode {
  return (
    <div class="row">
      <Badge tone={stateTones[state]}>{reason ? t(`reason.${reason}`) : t.value('state', state)}</Badge>
      {incomplete && <Badge tone="warning">{t('incomplete')}</Badge>}
      {tracksDeleted && <Badge tone="neutral">{t('tracksDeleted')}</Badge>}
      {tracksKept && <Badge tone="warning">{t(`tracksKept.${tracksKept}`)}</Badge>}
    </div>
  );
}

function deleteRecording(id: string, started: string): void {
  confirmAction({
    title: t('deleteTitle', { date: formatDateTime(started) }), message: t('deleteMessage'), label: t('delete'), done: t('deleted'),
    run: () => api.delete('/admin/v1/recordings/{id}', { path: { id } }),
  });
}

function Actions({ recording: { id, started, running, tracksDeleted, video: { state } } }: { recording: Recording }): VNode {
  const request = { path: { id } };
  return (
    <>
      {(state === 'none' || state === 'failed') && <Button small action="prepare" onClick={() => api.post('/admin/v1/recordings/{id}/video', request)}>{t('prepare')}</Button>}
      {state === 'ready' && <Button small action="video" onClick={() => download(id, '/admin/v1/recordings/{id}/video', request)}>{t('video')}</Button>}
      {!running && <Button small action="archive" onClick={() => download(id, '/admin/v1/recordings/{id}/archive', request)}>{t(tracksDeleted ? 'remaining' : 'archive')}</Button>}
      {!running && hasPermission('recordings:delete') && <Button small action="delete" onClick={() => deleteRecording(id, started)}>{t('delete')}</Button>}
    </>
  );
}

function Recordings(): VNode {
  const filter = useForm({ room: '' });
  const room = useDebounced(filter.values.room.trim());
  const query = useQuery(() => api.get('/admin/v1/recordings', { query: { room, limit } }), [room], 5000);
  const owners = [...new Set(query.data?.recordings?.flatMap(({ owner }) => owner ?? []))];
  const ownerNames = useQuery(() => lookUpActors(owners), [owners.join()]).data;
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <div class="toolbar"><TextField type="search" label={t('roomFilter')} {...filter.bind('room')} /></div>
      <UnreachableNodes nodes={query.data?.unreachable} />
      {query.data?.recordings?.length === limit && !room && <Notice>{t('truncated', { count: limit })}</Notice>}
      <Loaded query={query}>{({ recordings }) => (
        <DataTable label={t('title')} rows={recordings} rowKey={({ id }) => id} empty={t('empty')} emptyHint={t('emptyHint')}
          columns={[
            { header: t('started'), kind: 'nowrap', cell: ({ started }) => formatDateTime(started) },
            { header: t('recordingTitle'), cell: ({ title }) => title ?? missing },
            { header: t('owner'), cell: ({ owner }) => (owner ? ownerNames?.get(owner) ?? owner : missing) },
            { header: t('room'), kind: 'code', cell: (recording) => recording.room },
            { header: t('duration'), kind: 'number', cell: ({ seconds }) => formatDuration(seconds) },
            { header: t('size'), kind: 'number', cell: ({ bytes }) => formatBytes(bytes) },
            { header: common('status'), cell: (recording) => <RecordingState recording={recording} /> },
          ]}
          actions={hasPermission('recordings:download') ? (recording) => <Actions recording={recording} /> : undefined} />
      )}</Loaded>
    </>
  );
}

export default definePage({
  id: 'recordings', section: 'media', order: 20, title: () => t('title'), component: Recordings,
  access: adminPermissions({ read: 'recordings:read', write: 'recordings:download', feature: 'recording' }),
});
