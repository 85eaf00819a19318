import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { NameCell } from '../accounts/parts';
import { account } from '../session';
import { Badge, Button, Card, DataTable, Details, Loaded, Notice, PageHeader, common, confirmAction, definePage, formatDate, openDialog } from '../ui';
import { ApprovalActions, ApprovalStatus } from './approval';
import { runCommand } from './commands';
import type { KmsState, ServiceAccount } from './commands';
import { OfficerDialog, QuorumNotice, canChangeKeys, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/consent');
const keys = consoleText('keys/keys');

/** Types for which Sotto has a service. The others are listed only while they are in use. */
const builtInTypes = ['index', 'documents', 'api', 'ediscovery', 'archive', 'dlp', 'mail', 'xmpp', 'caldav', 'summarizer', 'recorder', 'telephone', 'streaming', 'captions'];

function Consents({ state }: { state: KmsState }): VNode {
  const inUse = state.types.filter((type) => state.consents?.includes(type) || state.asked?.[type] || state.services?.some((service) => service.type === type));
  return (
    <DataTable label={t('title')} rows={[...new Set([...builtInTypes, ...inUse])]} rowKey={(type) => type} empty=""
      columns={[
        { header: t('service'), cell: (type) => <NameCell name={t.value('type', type)} detail={builtInTypes.includes(type) && t.value('purpose', type)} /> },
        { header: t('type'), kind: 'code', cell: (type) => type },
        { header: common('status'), cell: (type) => <ApprovalStatus state={state} type={type} /> },
      ]}
      actions={(type) => <ApprovalActions state={state} type={type} />} />
  );
}

function approveService({ name, type, key, officer }: ServiceAccount): void {
  openDialog(
    <OfficerDialog title={t('approveTitle')} submitLabel={keys('approve')} onSubmit={(credential) => runCommand(account, 'approve-service', { name, key }, credential)}>
      <Details items={[[common('name'), name], [t('type'), t.value('type', type)], [keys('requestedBy'), officer], [t('publicKey'), <code>{key}</code>]]} />
      <Notice tone="warning">{t('compareKey', { officer })}</Notice>
    </OfficerDialog>,
  );
}

function removeService({ name }: ServiceAccount): void {
  confirmAction({ title: t('removeTitle', { name }), message: t('removeMessage'), label: common('remove'), run: () => runCommand(account, 'remove-service', { name }) });
}

function Services({ services }: { services: readonly ServiceAccount[] }): VNode {
  return (
    <Card title={t('accounts')} description={t('accountsDescription')}>
      <DataTable label={t('accounts')} rows={services} rowKey={(row) => row.name} empty={t('noAccounts')}
        columns={[
          { header: common('name'), kind: 'code', cell: (row) => row.name },
          { header: t('service'), cell: (row) => t.value('type', row.type) },
          { header: keys('requestedBy'), cell: (row) => <NameCell name={row.officer} detail={formatDate(row.at)} /> },
          { header: keys('approvedBy'), cell: (row) => row.agreed || <Badge tone="warning">{keys('pending')}</Badge> },
        ]}
        actions={(row) => (
          <>
            {!row.agreed && <Button small variant="primary" action="approve-service" onClick={() => approveService(row)}>{keys('approve')}</Button>}
            {canChangeKeys() && <Button small variant="danger" action="remove-service" onClick={() => removeService(row)}>{common('remove')}</Button>}
          </>
        )} />
    </Card>
  );
}

function Consent(): VNode {
  const query = useKmsState();
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{(state) => (
        <>
          <QuorumNotice state={state} />
          {!state.candidates?.some(({ type }) => type === 'index') && <p class="muted">{t('noContentKey')}</p>}
          <Consents state={state} />
          <Services services={state.services ?? []} />
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'consent', section: 'keys', order: 20, title: () => t('title'), access: keyAccess, component: Consent });
