import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { lookUpNames } from '../accounts/names';
import { NameCell, OutcomeBadge } from '../accounts/parts';
import { account } from '../session';
import {
  Button, CopyValue, Details, Dialog, Notice, PageHeader, PagedTable, SelectField, accountRoles, common, definePage, formatDateTime, formatNumber, openDialog, useForm,
} from '../ui';
import type { PageRequest } from '../ui';
import { runCommand } from './commands';
import type { AuditRecord } from './commands';

const shared = consoleText('accounts/shared');
const t = consoleText('keys/audit');

type Row = AuditRecord & { actorName?: string };

const eventPrefixes = ['key.release', 'disclosure', 'consent', 'service', 'officer', 'deletion', 'session'] as const;
const auditors = accountRoles({ write: ['security', 'compliance', 'operator'] });
/** A request scans a bounded number of records. After this many empty ones, the user continues with Next. */
const maxEmptyRequests = 10;

async function verifyLog(): Promise<void> {
  const { records, head, problems } = await runCommand(account, 'verify-audit', {});
  openDialog(
    <Dialog title={t('verify')}>
      <Notice tone={problems.length > 0 ? 'danger' : 'good'} title={t(problems.length > 0 ? 'modified' : 'intact', { count: formatNumber(records) })}>
        {problems.map((problem) => <p key={problem} lang="en">{problem}</p>)}
      </Notice>
      <p>{t('anchorHelp')}</p>
      <CopyValue value={head} />
    </Dialog>,
  );
}

function showRecord(row: Row): void {
  const fields = [[shared('actor'), row.actor], [t('client'), row.client], [t('service'), row.service], [t('via'), row.via], [shared('object'), row.object], [t('resource'), row.resource], [shared('details'), row.reason]] as const;
  openDialog(
    <Dialog wide title={`${row.event} #${row.row}`}>
      <Details items={[[shared('time'), formatDateTime(row.time)], [shared('outcome'), <OutcomeBadge outcome={row.outcome} />], ...fields.map(([label, value]) => Boolean(value) && [label, <code>{value}</code>] as const)]} />
    </Dialog>,
  );
}

function KeyAudit(): VNode {
  const filter = useForm({ event: '', outcome: '' });
  const [archived, setArchived] = useState(0);
  const load = async ({ search, cursor, limit }: PageRequest): Promise<{ rows: Row[]; next: string }> => {
    let [records, before, requests] = [[] as AuditRecord[], Number(cursor), 0];
    do {
      const page = await runCommand(account, 'list-audit', { ...filter.values, actor: search, before, limit });
      ({ records, next: before = 0 } = page);
      setArchived(page.archived ?? 0);
    } while (records.length === 0 && before > 0 && ++requests < maxEmptyRequests);
    const names = await lookUpNames(records.map((record) => record.actor));
    return { rows: records.map((record) => ({ ...record, actorName: names.get(record.actor ?? '')?.label })), next: before > 0 ? String(before) : '' };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}><Button action="verify" onClick={verifyLog}>{t('verify')}</Button></PageHeader>
      {archived > 0 && <Notice>{t('archived', { count: formatNumber(archived) })}</Notice>}
      <PagedTable label={t('title')} load={load} dependencies={[filter.values]} searchLabel={t('searchActor')} pageSize={25} rowKey={(row) => String(row.row)} empty={t('empty')}
        filters={(
          <>
            <SelectField label={shared('event')} options={[['', common('all')], ...eventPrefixes.map((prefix) => [prefix, t(`event.${prefix}`)] as const)]} {...filter.bind('event')} />
            <SelectField label={shared('outcome')} options={[['', common('all')], ['done', shared('outcome.done')], ['refused', shared('outcome.refused')]]} {...filter.bind('outcome')} />
          </>
        )}
        columns={[
          { header: shared('time'), kind: 'nowrap', cell: (row) => formatDateTime(row.time) },
          { header: shared('event'), kind: 'code', cell: (row) => row.event },
          { header: shared('outcome'), cell: (row) => <OutcomeBadge outcome={row.outcome} /> },
          { header: shared('actor'), cell: (row) => (row.actorName ? <span class="nowrap">{row.actorName}</span> : row.actor) },
          { header: shared('object'), cell: (row) => <span class="identifier"><NameCell name={row.object?.replace(/^kms:\/\/[^/]+\//, '')} detail={row.reason?.replace(/^(.{120}).+$/su, '$1…')} /></span> },
        ]}
        actions={(row) => <Button small action="details" onClick={() => showRecord(row)}>{shared('details')}</Button>} />
    </>
  );
}

export default definePage({
  id: 'key-audit', section: 'logs', order: 30, title: () => t('title'), component: KeyAudit,
  access: (principal) => (principal.features.includes('kms') ? auditors(principal) : 'none'),
});
