import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import {
  Badge, Button, PageHeader, PagedTable, SelectField, TextField, adminPermissions, api, common, definePage, download, formatDateTime, missing, useDebounced, useForm,
} from '../ui';
import type { PageRequest } from '../ui';
import { lookUpActors } from './actors';
import { localPeriod } from './period';

const t = consoleText('appliance/audit');

type AuditEvent = Admin['Deed'];

const kinds = ['admin', 'meeting', 'security', 'failure'] as const;
const outcomes = ['done', 'refused', 'failed'] as const;
const outcomeTones = { done: 'good', refused: 'warning', failed: 'danger' } as const;

function Audit(): VNode {
  const form = useForm({ kind: '' as AuditEvent['kind'] | '', outcome: '' as AuditEvent['outcome'] | '', event: '', actor: '', room: '', from: '', to: '' });
  const { kind, outcome, event, actor, room, from, to } = useDebounced(form.values);
  const filter = { kind: kind || undefined, outcome: outcome || undefined, event: event.trim(), actor: actor.trim(), room: room.trim(), ...localPeriod(from, to) };
  const load = async ({ cursor, limit }: PageRequest): Promise<{ rows: (AuditEvent & { actorName: string | undefined })[]; next: string | undefined }> => {
    // One extra row tells whether there is a next page.
    const events = (await api.get('/admin/v1/activity', { query: { ...filter, before: cursor, limit: limit + 1 } })).activity ?? [];
    const names = await lookUpActors(events.map((row) => row.actor ?? ''));
    const rows = events.slice(0, limit).map((row) => ({ ...row, actorName: names.get(row.actor ?? '') }));
    return { rows, next: events.length > limit ? events[limit - 1]?.id : undefined };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button action="export" onClick={() => download('activity.csv', '/admin/v1/activity.csv', { query: filter })}>{common('exportCsv')}</Button>
      </PageHeader>
      <PagedTable label={t('title')} load={load} dependencies={[filter]} rowKey={({ id }) => id} empty={t('empty')}
        filters={(
          <>
            <SelectField label={t('kind')} options={[['', common('all')], ...kinds.map((value) => [value, t(`kind.${value}`)] as const)]} {...form.bind('kind')} />
            <SelectField label={t('outcome')} options={[['', common('all')], ...outcomes.map((value) => [value, t(`outcome.${value}`)] as const)]} {...form.bind('outcome')} />
            <TextField label={t('event')} {...form.bind('event')} />
            <TextField label={t('actor')} {...form.bind('actor')} />
            <TextField label={t('room')} {...form.bind('room')} />
            <TextField type="date" label={common('from')} {...form.bind('from')} />
            <TextField type="date" label={common('to')} {...form.bind('to')} />
          </>
        )}
        columns={[
          { header: t('time'), kind: 'nowrap', cell: ({ at }) => formatDateTime(at) },
          { header: t('event'), cell: (row) => <><span lang="en">{row.event}</span>{row.times > 1 && ` ×${row.times}`}<span class="help">{t(`kind.${row.kind}`)}</span></> },
          { header: t('actor'), cell: (row) => <><span class="multiline">{row.actorName ?? (row.actor || missing)}</span><span class="help">{[row.actorName && row.actor, row.source].filter(Boolean).join(' · ')}</span></> },
          { header: t('object'), cell: (row) => <code class="multiline">{[row.room, row.object].filter(Boolean).join('\n') || missing}</code> },
          { header: t('outcome'), cell: (row) => <><Badge tone={outcomeTones[row.outcome]}>{t(`outcome.${row.outcome}`)}</Badge><span class="help" lang="en">{row.reason}</span></> },
        ]} />
    </>
  );
}

export default definePage({ id: 'audit', section: 'system', order: 50, title: () => t('title'), component: Audit, access: adminPermissions({ read: 'audit:read' }) });
