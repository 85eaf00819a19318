import './insight.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { localPeriod } from '../appliance/period';
import {
  Badge, Notice, PageHeader, PagedTable, SelectField, TextField, adminPermissions, api, common, definePage, formatDateTime, formatNumber, pageLink,
} from '../ui';
import type { PageProps, PageRequest } from '../ui';
import { useListState } from '../ui/liststate';
import { formatPeriod } from './diagnosis';
import { MeetingReport, nameMeeting } from './report';
import { resolveAccount } from './search';

const t = consoleText('insight/history');

function MeetingSearch(): VNode {
  const [values, setValues] = useListState('filters', { issues: '', from: '', to: '' });
  const bind = (name: keyof typeof values) => ({ name, value: values[name], onChange: (value: string) => setValues({ ...values, [name]: value }) });
  const [isOff, setOff] = useState(false);
  const filter = { issues: values.issues !== '', ...localPeriod(values.from, values.to) };
  const load = async ({ search, cursor, limit }: PageRequest) => {
    const query = { ...filter, search: search.includes('@') ? await resolveAccount(search) : search, cursor, limit };
    const { meetings, next, keepDays } = await api.get('/admin/v1/history', { query });
    setOff(keepDays === 0);
    return { rows: meetings, next };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      {isOff && <Notice tone="warning">{t('off')}</Notice>}
      <PagedTable label={t('title')} load={load} dependencies={[filter]} searchLabel={t('search')} pageSize={25} pollMs={15_000} rowKey={({ id }) => id} empty={t('empty')}
        filters={(
          <>
            <SelectField label={t('quality')} options={[['', common('all')], ['only', t('withIssues')]]} {...bind('issues')} />
            <TextField type="date" label={common('from')} {...bind('from')} />
            <TextField type="date" label={common('to')} {...bind('to')} />
          </>
        )}
        columns={[
          { header: t('meeting'), cell: (row) => <><a class="insight-text" href={pageLink('history', row.id)}>{nameMeeting(row)}</a><span class="help">{row.room}</span></> },
          { header: t('started'), kind: 'nowrap', cell: (row) => formatDateTime(row.startedAt) },
          { header: t('duration'), kind: 'nowrap', cell: (row) => (row.running ? <Badge>{t('running')}</Badge> : formatPeriod(row.startedAt, row.lastSeenAt)) },
          { header: t('participants'), kind: 'number', cell: (row) => formatNumber(row.participants) },
          { header: t('quality'), cell: ({ affected }) => <Badge tone={affected > 0 ? 'warning' : 'good'}>{t(affected > 0 ? 'affected' : 'noIssues', { count: affected })}</Badge> },
        ]} />
    </>
  );
}

function History({ parameters: [meeting, participant] }: PageProps): VNode {
  return meeting ? <MeetingReport meeting={meeting} participant={participant} /> : <MeetingSearch />;
}

export default definePage({ id: 'history', section: 'media', order: 15, title: () => t('title'), component: History, access: adminPermissions({ read: 'history:read' }) });
