import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Failure } from '../../../lib/api';
import { toPage, useNames } from '../accounts/names';
import { account } from '../session';
import {
  Badge, Button, Card, DataTable, Details, Loaded, Notice, NumberField, PageHeader, PagedTable, Stats, common, confirmAction, definePage,
  formatDate, formatDateTime, formatNumber, missing, openDialog, pageLink, showToast, useForm, useQuery,
} from '../ui';
import type { PageProps } from '../ui';
import { runCommand } from './commands';
import type { Deletion, KeyMetadata, KmsState, Resource } from './commands';
import { OfficerDialog, canChangeKeys, keyAccess, useKmsState } from './officer';

const shared = consoleText('accounts/shared');
const t = consoleText('keys/keys');

const idOf = (uri: string): string => uri.slice(uri.lastIndexOf('/') + 1);

function ResourceLink({ uri }: { uri: string }): VNode {
  return <a href={pageLink('keys', idOf(uri))}>{idOf(uri)}</a>;
}

function StateBadge({ state }: Pick<Resource, 'state'>): VNode {
  return <Badge tone={state === 'active' ? 'good' : state === 'disabled' ? 'warning' : 'danger'}>{t(`state.${state}`)}</Badge>;
}

function rotateKek(): void {
  confirmAction({
    title: t('rotateKekTitle'), message: t('rotateKekMessage'), label: t('rotate'), danger: false,
    async run() {
      const { wrapped, damaged } = await runCommand(account, 'rotate-kek', {}).catch((error: unknown) => {
        throw error instanceof Failure && error.cause === 'timed-out' ? new Error(t('rotationContinues')) : error;
      });
      if (damaged) showToast(t('damagedKeys', { count: formatNumber(damaged) }), 'danger');
      else showToast(t('kekRotated', { count: formatNumber(wrapped) }));
    },
  });
}

function decideDeletion({ resource, days }: Deletion, decision: 'approve' | 'cancel'): void {
  openDialog(
    <OfficerDialog title={t(`${decision}DeletionTitle`)} submitLabel={t(`${decision}Deletion`)} danger={decision === 'approve'}
      onSubmit={(credential) => runCommand(account, `${decision}-deletion`, { resource }, credential)}>
      <p>{t(`${decision}DeletionMessage`, { days })}</p>
      <code>{resource}</code>
    </OfficerDialog>,
  );
}

function Deletions({ deletions }: { deletions: readonly Deletion[] }): VNode | null {
  if (deletions.length === 0) return null;
  return (
    <Card title={t('deletions')}>
      <DataTable label={t('deletions')} rows={deletions} rowKey={(row) => row.resource} empty="" pageSize={10}
        columns={[
          { header: t('resource'), kind: 'code', cell: (row) => <ResourceLink uri={row.resource} /> },
          { header: t('requestedBy'), cell: (row) => row.asked },
          { header: t('approvedBy'), cell: (row) => row.agreed ?? <Badge tone="warning">{t('pending')}</Badge> },
          { header: t('due'), kind: 'nowrap', cell: (row) => formatDate(row.due) },
        ]}
        actions={(row) => (
          <>
            {!row.agreed && <Button small variant="danger" action="approve-deletion" onClick={() => decideDeletion(row, 'approve')}>{t('approve')}</Button>}
            <Button small action="cancel-deletion" onClick={() => decideDeletion(row, 'cancel')}>{t('cancelDeletion')}</Button>
          </>
        )} />
    </Card>
  );
}

function Resources({ domain }: { domain: string }): VNode {
  const load = async ({ search, cursor, limit }: { search: string; cursor: string; limit: number }): Promise<{ rows: readonly Resource[]; next?: string }> => {
    if (!search) return toPage((await runCommand(account, 'list-resources', { after: cursor, limit: limit + 1 })).resources ?? [], limit, (row) => idOf(row.uri));
    if (!/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(idOf(search))) return { rows: [] };
    return runCommand(account, 'get-resource', { resource: `kms://${domain}/resources/${idOf(search)}` })
      .then((found) => ({ rows: [found] }), (error: unknown) => (error instanceof Failure && error.code === 'not_found' ? { rows: [] } : Promise.reject(error)));
  };
  return (
    <Card title={t('resources')} description={t('resourcesDescription')}>
      <PagedTable label={t('resources')} load={load} pageSize={20} searchLabel={t('findResource')} rowKey={(row) => row.uri} empty={t('noResources')}
        columns={[
          { header: t('resource'), kind: 'code', cell: (row) => <ResourceLink uri={row.uri} /> },
          { header: common('status'), cell: (row) => <StateBadge state={row.state} /> },
          { header: t('members'), kind: 'number', cell: (row) => formatNumber(row.members) },
          { header: t('keys'), kind: 'number', cell: (row) => formatNumber(row.bound) },
          { header: shared('created'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
        ]} />
    </Card>
  );
}

function Overview({ state }: { state: KmsState }): VNode {
  const describeGeneration = ({ version, made }: KmsState['kek']): string => (version > 0 ? t('generation', { version, date: formatDate(made) }) : missing);
  return (
    <>
      <Stats items={[
        { label: common('status'), value: t(state.sealed ? 'sealed' : 'unsealed'), tone: state.sealed ? 'danger' : 'good' },
        { label: t('keys'), value: formatNumber(state.keys) },
        { label: t('resources'), value: formatNumber(state.resources) },
        { label: t('consents'), value: formatNumber(state.consents?.length ?? 0), href: pageLink('consent') },
      ]} />
      <Card title={t('hierarchy')} description={t('hierarchyDescription')} actions={canChangeKeys() && <Button action="rotate-kek" onClick={rotateKek}>{t('rotateKek')}</Button>}>
        <Details items={[
          [t('domain'), state.domain], [t('rootKey'), describeGeneration(state.root)], [t('kek'), describeGeneration(state.kek)],
          [t('nextRotation'), state.nextRotation ? formatDateTime(state.nextRotation) : t('noRotation')],
          [t('quorum'), t(state.singleAdministrator ? 'singleTitle' : 'twoOfficers')],
        ]} />
      </Card>
      <Deletions deletions={state.deletions ?? []} />
      <Resources domain={state.domain} />
    </>
  );
}

function DeletionDialog({ resource }: { resource: string }): VNode {
  const form = useForm({ days: 30 });
  return (
    <OfficerDialog title={t('requestDeletionTitle')} submitLabel={t('requestDeletion')} danger
      onSubmit={(credential) => runCommand(account, 'request-deletion', { resource, days: form.values.days }, credential)}>
      <Notice tone="warning">{t('requestDeletionMessage')}</Notice>
      <NumberField label={t('waitingDays')} min={7} max={30} required {...form.bind('days')} />
    </OfficerDialog>
  );
}

function KeyTable({ keys, current }: { keys: readonly KeyMetadata[]; current: string }): VNode {
  const nameOf = useNames(keys.map((key) => key.creator));
  return (
    <DataTable label={t('keys')} rows={keys} rowKey={(row) => row.uri} empty={shared('none')}
      columns={[
        { header: shared('id'), kind: 'code', cell: (row) => idOf(row.uri) },
        { header: common('status'), cell: (row) => (!row.kek ? <StateBadge state="destroyed" /> : row.uri === current ? <Badge tone="good">{t('current')}</Badge> : <Badge>{t('previous')}</Badge>) },
        { header: t('creator'), cell: (row) => nameOf(row.creator) },
        { header: shared('created'), kind: 'nowrap', cell: (row) => formatDateTime(row.created) },
      ]} />
  );
}

function ResourceDetails({ state, id }: { state: KmsState; id: string }): VNode {
  const resource = `kms://${state.domain}/resources/${id}`;
  const query = useQuery(() => runCommand(account, 'get-resource', { resource }), [resource]);
  const deletions = (state.deletions ?? []).filter((deletion) => deletion.resource === resource);
  const isActive = query.data?.state === 'active';
  const rotate = (): Promise<void> => runCommand(account, 'rotate-resource', { resource }).then(() => showToast(t('resourceRotated')));
  return (
    <>
      <PageHeader title={t('resource')} description={<code class="identifier">{resource}</code>} back={{ href: pageLink('keys'), label: t('title') }}>
        {isActive && canChangeKeys() && <Button action="rotate-resource" onClick={rotate}>{t('rotateResource')}</Button>}
        {isActive && deletions.length === 0 && <Button variant="danger" action="request-deletion" onClick={() => openDialog(<DeletionDialog resource={resource} />)}>{t('requestDeletion')}</Button>}
      </PageHeader>
      <Deletions deletions={deletions} />
      <Loaded query={query}>{(found) => (
        <>
          <Card>
            <Details items={[
              [common('status'), <StateBadge state={found.state} />], [t('members'), formatNumber(found.members)],
              [t('moderated'), common(found.moderated ? 'yes' : 'no')], [shared('created'), formatDateTime(found.created)],
            ]} />
          </Card>
          <Card title={t('keys')}><KeyTable keys={found.keys ?? []} current={found.current} /></Card>
        </>
      )}</Loaded>
    </>
  );
}

function Keys({ parameters: [id] }: PageProps): VNode {
  const query = useKmsState();
  return (
    <>
      {!id && <PageHeader title={t('title')} description={t('description')} />}
      <Loaded query={query}>{(state) => (id ? <ResourceDetails state={state} id={id} /> : <Overview state={state} />)}</Loaded>
    </>
  );
}

export default definePage({ id: 'keys', section: 'keys', order: 10, title: () => t('title'), access: keyAccess, component: Keys });
