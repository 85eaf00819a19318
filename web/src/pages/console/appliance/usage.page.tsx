import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { language } from '../../../ui/language';
import { hasFeature } from '../session';
import {
  Button, Chart, Loaded, PageHeader, Stats, TextField, adminPermissions, api, common, definePage, download, formatBytes, formatNumber, useDebounced, useForm, useQuery,
} from '../ui';
import { utcDateBefore } from './period';

const t = consoleText('appliance/usage');

type Metric = keyof Admin['Usage'];

/** The first metric of each chart is also shown as a total. */
const charts: readonly { name: string; metrics: readonly [Metric, ...Metric[]]; feature?: string }[] = [
  { name: 'meetings', metrics: ['meetings', 'participants'] },
  { name: 'minutes', metrics: ['participantMinutes', 'meetingMinutes'] },
  { name: 'users', metrics: ['activeUsers'], feature: 'accounts' },
  { name: 'messaging', metrics: ['messages'], feature: 'messaging' },
  { name: 'telephony', metrics: ['calls', 'callMinutes'], feature: 'sip' },
  { name: 'turn', metrics: ['turnBytes'], feature: 'turn' },
];

const formatterOf = (metric: Metric): ((value: number) => string) => (metric === 'turnBytes' ? formatBytes : formatNumber);
const lastDays = (days: number): { from: string; to: string } => ({ from: utcDateBefore(days - 1), to: utcDateBefore(0) });

function Report({ report: { days, total } }: { report: Admin['UsageReport'] }): VNode {
  const visible = charts.filter(({ feature, metrics }) => !feature || hasFeature(feature) || total[metrics[0]] > 0);
  const labels = days.map(({ date }) => new Date(date).toLocaleDateString(language(), { dateStyle: 'medium', timeZone: 'UTC' }));
  return (
    <>
      <Stats items={visible.map(({ metrics: [metric] }) => ({ label: t(metric), value: formatterOf(metric)(total[metric]) }))} />
      <div class="columns">
        {visible.map(({ name, metrics }) => (
          <Chart key={name} kind="bar" title={t.value('chart', name)} labels={labels} format={formatterOf(metrics[0])} minimumRange={2}
            series={metrics.map((metric) => ({ label: t(metric), values: days.map((day) => day[metric]) }))} />
        ))}
      </div>
    </>
  );
}

function Usage(): VNode {
  const form = useForm(lastDays(30));
  const period = useDebounced(form.values);
  const query = useQuery(() => api.get('/admin/v1/reports/usage', { query: period }), [period]);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button action="export" onClick={() => download('usage.csv', '/admin/v1/reports/usage.csv', { query: form.values })}>{common('exportCsv')}</Button>
      </PageHeader>
      <div class="toolbar">
        <TextField type="date" label={common('from')} {...form.bind('from')} />
        <TextField type="date" label={common('to')} {...form.bind('to')} />
        {[7, 30, 365].map((days) => <Button key={days} action={`last-${days}`} onClick={() => form.set(lastDays(days))}>{t('lastDays', { days })}</Button>)}
      </div>
      <Loaded query={query}>{(report) => <Report report={report} />}</Loaded>
    </>
  );
}

export default definePage({ id: 'usage', section: 'overview', order: 20, title: () => t('title'), component: Usage, access: adminPermissions({ read: 'reports:read' }) });
