import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { NamesakeNotice, resolveAccount } from '../insight/search';
import { PageHeader, PagedTable, SelectField, accountRoles, api, common, definePage, formatDateTime, useForm } from '../ui';
import type { PageRequest } from '../ui';
import { lookUpNames } from './names';
import { NameCell, OutcomeBadge } from './parts';

const t = consoleText('accounts/audit');
const shared = consoleText('accounts/shared');

type Row = Identity['Record'] & { actorName?: string; objectName?: string };

/** A request scans a bounded number of records. After this many empty ones, the user continues with Next. */
const maxEmptyRequests = 10;

function AccountAudit(): VNode {
  const filter = useForm({ outcome: '' as '' | 'done' | 'refused' });
  const [searched, setSearched] = useState('');
  const load = async ({ search, cursor, limit }: PageRequest): Promise<{ rows: Row[]; next: string }> => {
    setSearched(search);
    const query = { order: 'newest', search: await resolveAccount(search), outcome: filter.values.outcome || undefined, limit } as const;
    let [rows, before, requests] = [[] as readonly Identity['Record'][], Number(cursor), 0];
    do {
      ({ rows, next: before = 0 } = await api.get('/v1/audit', { query: { ...query, before } }));
    } while (rows.length === 0 && before > 0 && ++requests < maxEmptyRequests);
    const subjectOf = (object: string): string => /^[ubg]_[a-z0-9]+/.exec(object)?.[0] ?? '';
    const names = await lookUpNames(rows.flatMap((row) => [row.actor, subjectOf(row.object)]));
    return { rows: rows.map((row) => ({ ...row, actorName: names.get(row.actor)?.label, objectName: names.get(subjectOf(row.object))?.label })), next: before > 0 ? String(before) : '' };
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <NamesakeNotice search={searched} />
      <PagedTable label={t('title')} load={load} dependencies={[filter.values]} searchLabel={t('search')} pageSize={25} rowKey={(row) => String(row.number)} empty={t('empty')}
        filters={<SelectField label={shared('outcome')} options={[['', common('all')], ['done', shared('outcome.done')], ['refused', shared('outcome.refused')]]} {...filter.bind('outcome')} />}
        columns={[
          { header: shared('time'), kind: 'nowrap', cell: (row) => formatDateTime(row.at) },
          { header: shared('event'), kind: 'code', cell: (row) => row.event },
          { header: shared('outcome'), cell: (row) => <NameCell name={<OutcomeBadge outcome={row.outcome} />} detail={row.reason} /> },
          { header: shared('actor'), cell: (row) => <span title={`${row.actor} ${row.device}`}>{row.actorName ?? row.actor}</span> },
          { header: shared('object'), cell: (row) => <span class="identifier"><NameCell name={row.objectName ?? row.object} detail={row.objectName && row.object} /></span> },
        ]} />
    </>
  );
}

export default definePage({
  id: 'account-audit', section: 'logs', order: 20, title: () => t('title'), component: AccountAudit, access: accountRoles({ write: ['security', 'compliance', 'operator'] }),
});
