import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { Badge, PageHeader, PagedTable, SelectField, api, common, definePage, formatDateTime, pageLink, useForm } from '../ui';
import type { PageProps, PageRequest } from '../ui';
import { DeviceActions, formatDevice } from './deviceactions';
import { lookUpNames, toPage } from './names';
import { NameCell, ViewTabs, accountManagers } from './parts';

const t = consoleText('accounts/devices');
const shared = consoleText('accounts/shared');

async function loadDevices({ search, cursor, limit }: PageRequest): Promise<{ rows: readonly Identity['UserDevice'][]; next?: string }> {
  const { devices, next } = await api.get('/v1/signed-in-devices', { query: { search, after: cursor, limit } });
  return { rows: devices, next };
}

function SignedIn(): VNode {
  return (
    <PagedTable label={t('signedIn')} load={loadDevices} searchLabel={shared('searchUsers')} rowKey={(row) => row.id} empty={t('empty')}
      columns={[
        { header: shared('user'), cell: (row) => <NameCell name={row.userName} detail={row.email} href={pageLink('users', row.user)} /> },
        { header: shared('device'), cell: (row) => <>{formatDevice(row)} {row.managed && <Badge tone="good">{t('managed')}</Badge>}</> },
        { header: t('signedInAt'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
        { header: shared('lastActive'), kind: 'nowrap', cell: (row) => formatDateTime(row.seen) },
      ]}
      actions={(row) => <DeviceActions user={{ id: row.user, name: row.userName }} device={row} />} />
  );
}

function Wipes(): VNode {
  const filter = useForm({ state: '' as '' | 'pending' | 'completed' });
  const load = async ({ cursor, limit }: PageRequest): Promise<{ rows: readonly Identity['Wipe'][]; next?: string }> => {
    const { wipes } = await api.get('/v1/wipes', { query: { state: filter.values.state || undefined, before: Number(cursor), limit: limit + 1 } });
    const names = await lookUpNames(wipes.map((wipe) => wipe.requestedBy));
    return toPage(wipes.map((wipe) => ({ ...wipe, requestedBy: names.get(wipe.requestedBy)?.label ?? wipe.requestedBy })), limit, (row) => String(row.number));
  };
  return (
    <PagedTable label={t('wipes')} load={load} dependencies={[filter.values]} pollMs={5000} rowKey={(row) => String(row.number)} empty={t('noWipes')}
      filters={<SelectField label={common('status')} options={[['', common('all')], ['pending', t('state.pending')], ['completed', t('state.completed')]]} {...filter.bind('state')} />}
      columns={[
        { header: shared('user'), cell: (row) => row.email },
        { header: shared('device'), cell: (row) => formatDevice(row.device) },
        { header: common('status'), cell: (row) => <Badge tone={row.state === 'pending' ? 'warning' : 'good'}>{t(`state.${row.state}`)}</Badge> },
        { header: t('requested'), kind: 'nowrap', cell: (row) => <NameCell name={formatDateTime(row.requested)} detail={row.requestedBy} /> },
        { header: t('completed'), kind: 'nowrap', cell: (row) => formatDateTime(row.completed) },
      ]} />
  );
}

function Devices({ parameters: [view = ''] }: PageProps): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <ViewTabs page="devices" label={t('title')} view={view} views={[['', t('signedIn')], ['wipes', t('wipes')]]} />
      {view === 'wipes' ? <Wipes /> : <SignedIn />}
    </>
  );
}

export default definePage({ id: 'devices', section: 'accounts', order: 30, title: () => t('title'), access: accountManagers, component: Devices });
