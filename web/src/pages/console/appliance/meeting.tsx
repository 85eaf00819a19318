// One live meeting: its participants, and the quality charts of the selected one.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import {
  ApiError, Badge, Button, Card, DataTable, Details, EmptyState, ErrorNotice, Loaded, PageHeader, api, common, confirmAction, formatBitrate, formatDateTime,
  formatMilliseconds, formatPercent, missing, navigate, pageLink, useQuery,
} from '../ui';
import { QualityBadge, QualityCharts, useQualitySamples } from './quality';

const t = consoleText('appliance/meetings');

type Participant = Admin['Participant'];

export function EncryptionBadge({ meeting }: { meeting: Admin['Conference'] }): VNode {
  return meeting.encryption?.endToEnd ? <Badge tone="good">{t('endToEnd')}</Badge> : <Badge>{t('transportOnly')}</Badge>;
}

export function RecordingBadge({ meeting }: { meeting: Admin['Conference'] }): VNode | null {
  return meeting.recording ? <Badge tone="danger">{t('recording')}</Badge> : null;
}

function describeTrack({ source, codec, muted, layers }: Admin['Track']): string {
  const resolutions = (layers ?? []).filter(({ width }) => width > 0).map(({ width, height }) => `${width}×${height}`);
  return `${t(`source.${source}`)}: ${[codec, ...resolutions, muted && t('muted')].filter(Boolean).join(', ')}`;
}

function ParticipantName({ participant: { name, role, telephone, guest, connected } }: { participant: Participant }): VNode {
  return (
    <div class="row">
      <strong>{name}</strong>
      {role === 'host' && <Badge>{t('host')}</Badge>}
      {guest && <Badge>{t('guest')}</Badge>}
      {telephone && <Badge>{t('telephone')}</Badge>}
      {!connected && <Badge tone="warning">{t('reconnecting')}</Badge>}
    </div>
  );
}

function Participants({ room, participants }: { room: string; participants: readonly Participant[] }): VNode {
  const quality = useQualitySamples(room);
  const [selectedId, select] = useState('');
  const selected = participants.find(({ id }) => id === selectedId) ?? participants[0];
  const latest = new Map(quality.data?.at(-1)?.participants.map((measurement) => [measurement.id, measurement]));
  const measured = (format: (measurement: Admin['ParticipantQuality']) => string) => ({ id }: Participant): string => {
    const measurement = latest.get(id);
    return measurement ? format(measurement) : missing;
  };
  const remove = ({ id, name }: Participant): void => confirmAction({
    title: t('removeTitle', { name }), message: t('removeMessage'), label: t('remove'),
    run: () => api.delete('/admin/v1/conferences/{room}/participants/{participant}', { path: { room, participant: id } }),
  });
  return (
    <>
      <DataTable label={t('participants')} rows={participants} rowKey={({ id }) => id} empty={t('noParticipants')} pageSize={10}
        searchText={participants.length > 10 ? ({ name, remote }) => `${name} ${remote}` : undefined} isSelected={(participant) => participant === selected}
        columns={[
          { header: common('name'), cell: (participant) => <ParticipantName participant={participant} /> },
          { header: t('quality'), cell: ({ id }) => <QualityBadge score={latest.get(id)?.score} /> },
          { header: t('uplink'), kind: 'number', cell: measured((m) => formatBitrate(m.uplinkBitrate)) },
          { header: t('downlink'), kind: 'number', cell: measured((m) => formatBitrate(m.downlinkBitrate)) },
          { header: t('loss'), kind: 'number', cell: measured((m) => formatPercent(Math.max(m.uplinkLoss, m.downlinkLoss))) },
          { header: t('roundTrip'), kind: 'number', cell: measured((m) => formatMilliseconds(m.roundTripSeconds)) },
        ]}
        actions={(participant) => (
          <>
            <Button small action="charts" onClick={() => select(participant.id)}>{t('charts')}</Button>
            <Button small write variant="danger" action="remove" onClick={() => remove(participant)}>{t('remove')}</Button>
          </>
        )} />
      {selected && (
        <Card title={t('qualityOf', { name: selected.name })} description={t('qualityHint')}>
          <ErrorNotice error={quality.error} />
          <QualityCharts samples={quality.data ?? []} participant={selected.id} />
          <Details items={[
            [t('joined'), formatDateTime(selected.joined)],
            [t('address'), <code>{selected.remote}</code>],
            [t('client'), selected.client || missing],
            Boolean(selected.media.node) && [t('node'), selected.media.node],
            [t('cipher'), selected.media.cipher || missing],
            [t('tracks'), <span class="multiline">{selected.tracks?.map(describeTrack).join('\n') || missing}</span>],
          ]} />
        </Card>
      )}
    </>
  );
}

export function Meeting({ room }: { room: string }): VNode {
  const query = useQuery(() => api.get('/admin/v1/conferences/{room}', { path: { room } }), [room], 2000);
  const over = query.error instanceof ApiError && query.error.status === 404;
  const meeting = over ? undefined : query.data;
  const end = (): void => confirmAction({
    title: t('endTitle'), message: t('endMessage'), label: t('end'), done: t('ended'),
    run: () => api.post('/admin/v1/conferences/{room}/end', { path: { room } }).then(() => navigate('meetings')),
  });
  const close = (): void => confirmAction({
    title: t('closeTitle'), message: t('closeMessage'), label: t('close'), done: t('closed'),
    run: () => api.delete('/admin/v1/conferences/{room}', { path: { room } }).then(() => navigate('meetings')),
  });
  return (
    <>
      <PageHeader title={meeting?.title || room} back={{ href: pageLink('meetings'), label: t('title') }}
        description={meeting && <>{meeting.title && <code>{room}</code>} {t('encryption')} <EncryptionBadge meeting={meeting} /> <RecordingBadge meeting={meeting} /> {meeting.node && <>{t('node')} <Badge>{meeting.node}</Badge></>}</>}>
        {meeting && <Button write action="close-room" onClick={close}>{t('close')}</Button>}
        {meeting && <Button write variant="danger" action="end" onClick={end}>{t('end')}</Button>}
      </PageHeader>
      {over ? <EmptyState title={t('over')} /> : <Loaded query={query}>{({ participants }) => <Participants room={room} participants={participants ?? []} />}</Loaded>}
    </>
  );
}
