// What an LDAP synchronization or a CSV import has changed, or would change.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { NameCell } from '../accounts/parts';
import type { Identity } from '../api/schema';
import { Badge, DataTable, Stats, formatNumber } from '../ui';

const t = consoleText('authentication/report');
const shared = consoleText('accounts/shared');

const counters = ['created', 'updated', 'disabled', 'enabled', 'groupsCreated', 'groupsUpdated', 'membershipsAdded', 'membershipsRemoved'] as const;

type Report = Pick<Identity['SyncReport'], (typeof counters)[number] | 'users' | 'problemCount' | 'changes' | 'problems'>;

export function ProvisioningReport({ report }: { report: Report }): VNode {
  const [problems, changes] = [report.problems ?? [], report.changes ?? []];
  const hasRows = problems.some((problem) => problem.row);
  return (
    <>
      <Stats items={[
        { label: t('users'), value: formatNumber(report.users) },
        ...counters.filter((name) => report[name] > 0).map((name) => ({ label: t(name), value: formatNumber(report[name]), tone: name === 'disabled' ? 'warning' as const : undefined })),
        ...(report.problemCount > 0 ? [{ label: t('problems'), value: formatNumber(report.problemCount), tone: 'danger' as const }] : []),
      ]} />
      {problems.length > 0 && (
        <DataTable label={t('problems')} rows={problems} pageSize={10} rowKey={(row) => String(problems.indexOf(row))} empty=""
          columns={[
            hasRows && { header: t('line'), cell: (row) => row.row },
            { header: t('entry'), cell: (row) => row.subject },
            { header: t('problem'), cell: (row) => <span lang="en">{row.message}</span> },
          ]} />
      )}
      {changes.length > 0 && (
        <DataTable label={t('changes')} rows={changes} pageSize={10} rowKey={(row) => String(changes.indexOf(row))} empty=""
          columns={[
            { header: t('entry'), cell: (row) => <NameCell name={row.name ?? row.subject} detail={row.name && row.subject} /> },
            {
              header: t('change'),
              cell: (row) => <NameCell name={<Badge tone={row.action === 'disable' ? 'warning' : 'neutral'}>{t.value('action', row.action)}</Badge>} detail={row.revokesCode && t('revokesCode')} />,
            },
            { header: shared('roles'), cell: (row) => row.roles?.split(' ').map((role) => shared.value('role', role)).join(', ') },
          ]} />
      )}
      {(changes.length >= 100 || problems.length < report.problemCount) && <p class="help">{t('truncated')}</p>}
    </>
  );
}
