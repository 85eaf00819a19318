// The live quality samples of a meeting, which the page collects more often than the history does.

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { Badge, Chart, api, formatBitrate, formatMilliseconds, formatNumber, formatPercent, formatTime, missing, useQuery } from '../ui';
import type { Query, Series } from '../ui';

const t = consoleText('appliance/meetings');

type Samples = readonly Admin['Quality'][];
type Metric = Exclude<keyof Admin['ParticipantQuality'], 'id' | 'name'>;

const sampleIntervalMs = 2000;
const windowMs = 5 * 60_000;

export function useQualitySamples(room: string): Query<Samples> {
  const samples = useRef<Samples>([]);
  return useQuery(async () => {
    const latest = await api.get('/admin/v1/conferences/{room}/quality', { path: { room } });
    const previous = samples.current.filter(({ at }) => at !== latest.at && Date.parse(latest.at) - Date.parse(at) < windowMs);
    samples.current = [...previous, latest];
    return samples.current;
  }, [room], sampleIntervalMs);
}

export function QualityBadge({ score = 0 }: { score: number | undefined }): VNode {
  if (score === 0) return <>{missing}</>;
  const tone = score >= 4 ? 'good' : score >= 3 ? 'warning' : 'danger';
  return <Badge tone={tone}>{t(`quality.${tone}`)} {formatNumber(score, 1)}</Badge>;
}

export function QualityCharts({ samples, participant }: { samples: Samples; participant: string }): VNode {
  const measurements = samples.map(({ participants }) => participants.find(({ id }) => id === participant));
  const labels = samples.map(({ at }) => formatTime(at));
  const series = (label: string, metric: Metric): Series => ({ label, values: measurements.map((measurement) => measurement?.[metric] ?? null) });
  const scores = { label: t('lowest'), values: measurements.map((measurement) => measurement?.score || null) }; // 0 is "not measured"
  return (
    <div class="columns">
      <Chart title={t('bitrate')} labels={labels} format={formatBitrate} minimumRange={10_000} series={[series(t('uplink'), 'uplinkBitrate'), series(t('downlink'), 'downlinkBitrate')]} />
      <Chart title={t('loss')} labels={labels} format={formatPercent} minimumRange={0.02} series={[series(t('uplink'), 'uplinkLoss'), series(t('downlink'), 'downlinkLoss')]} />
      <Chart title={t('delay')} labels={labels} format={formatMilliseconds} minimumRange={0.04} series={[series(t('roundTrip'), 'roundTripSeconds'), series(t('jitter'), 'jitterSeconds')]} />
      <Chart title={t('score')} labels={labels} format={(score) => formatNumber(score, 1)} maximum={5} series={[scores]} />
    </div>
  );
}
