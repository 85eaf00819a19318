import './insight.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { toPage } from '../accounts/names';
import type { Admin } from '../api/schema';
import { Badge, Button, Notice, PageHeader, PagedTable, SelectField, adminPermissions, api, common, definePage, formatDateTime, reloadQueries, useForm, useQuery } from '../ui';
import type { Options, PageRequest } from '../ui';

const t = consoleText('insight/logs');

const tones = { info: 'neutral', warn: 'warning', error: 'danger' } as const;
const toOptions = (names: readonly string[]): Options<string> => [['', common('all')], ...[...new Set(names)].map((name) => [name, name] as const)];

function Logs(): VNode {
  const form = useForm({ level: 'info' as Admin['LogRecord']['level'], process: '', node: '' });
  const [unreachable, setUnreachable] = useState<readonly string[]>([]);
  const nodes = useQuery(() => api.get('/admin/v1/health')).data?.nodes ?? [];
  const load = async ({ search, cursor, limit }: PageRequest) => {
    const logs = await api.get('/admin/v1/logs', { query: { ...form.values, search, before: cursor, limit: limit + 1 } });
    setUnreachable(logs.unreachable);
    return toPage(logs.records, limit, ({ at }) => at);
  };
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}><Button action="refresh" onClick={reloadQueries}>{t('refresh')}</Button></PageHeader>
      {unreachable.length > 0 && <Notice tone="warning">{t('unreachable', { names: unreachable.join(', ') })}</Notice>}
      <PagedTable label={t('title')} load={load} dependencies={[form.values]} searchLabel={common('search')} rowKey={(row) => row.at + row.node + row.process} empty={t('empty')}
        filters={(
          <>
            <SelectField label={t('level')} options={[['info', common('all')], ['warn', t('warnings')], ['error', t('level.error')]]} {...form.bind('level')} />
            <SelectField label={t('process')} options={toOptions(['appliance', ...nodes.flatMap(({ services }) => services.map(({ name }) => name))])} {...form.bind('process')} />
            {nodes.length > 1 && <SelectField label={t('node')} options={toOptions(nodes.map(({ node }) => node))} {...form.bind('node')} />}
          </>
        )}
        columns={[
          { header: t('time'), kind: 'nowrap', cell: (row) => formatDateTime(row.at) },
          { header: t('level'), cell: (row) => <Badge tone={tones[row.level]}>{t(`level.${row.level}`)}</Badge> },
          { header: t('process'), kind: 'nowrap', cell: (row) => <>{row.process}{nodes.length > 1 && <span class="help">{row.node}</span>}</> },
          { header: t('message'), cell: (row) => <span class="insight-text" lang="en">{row.message}<span class="help">{row.details}</span></span> },
        ]} />
    </>
  );
}

export default definePage({ id: 'logs', section: 'logs', order: 40, title: () => t('title'), component: Logs, access: adminPermissions({ read: 'logs:read' }) });
