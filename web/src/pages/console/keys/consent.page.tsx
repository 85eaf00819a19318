import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { NameCell } from '../accounts/parts';
import { account } from '../session';
import { Badge, Button, Card, DataTable, Details, Loaded, Notice, PageHeader, common, confirmAction, definePage, formatDate, openDialog, pageLink, showToast } from '../ui';
import { runCommand } from './commands';
import type { KmsState, ServiceAccount } from './commands';
import { OfficerDialog, canChangeKeys, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/consent');
const keys = consoleText('keys/keys');

/** Types for which Sotto has a service. The others are listed only while they are in use. */
const builtInTypes = ['index', 'documents', 'api', 'ediscovery', 'archive', 'dlp', 'recorder', 'telephone', 'streaming'];

/** What the consent allows, where that is not to fetch every key. */
const consentMessages: Partial<Record<string, 'recorderMessage' | 'connectorMessage'>> = { recorder: 'recorderMessage', telephone: 'connectorMessage', streaming: 'connectorMessage' };

function giveConsent(type: string, isSecond: boolean): void {
  const submit = async (credential: string): Promise<void> => {
    const { allowed } = await runCommand(account, 'give-consent', { type }, credential);
    showToast(t(allowed ? 'given' : 'requested'));
  };
  openDialog(
    <OfficerDialog title={t('giveTitle', { type: t.value('type', type) })} submitLabel={isSecond ? keys('approve') : t('request')} onSubmit={submit}>
      <Notice tone="warning">{t(consentMessages[type] ?? 'giveMessage')}</Notice>
    </OfficerDialog>,
  );
}

function withdrawConsent(type: string): void {
  confirmAction({
    title: t('withdrawTitle', { type: t.value('type', type) }), message: t(consentMessages[type] ? 'withdrawConnectorMessage' : 'withdrawMessage'), label: t('withdraw'), done: t('withdrawn'),
    run: () => runCommand(account, 'withdraw-consent', { type }),
  });
}

function Consents({ state }: { state: KmsState }): VNode {
  const isGiven = (type: string): boolean => state.consents?.includes(type) ?? false;
  const requesterOf = (type: string): string | undefined => state.asked?.[type];
  const inUse = state.types.filter((type) => isGiven(type) || requesterOf(type) || state.services?.some((service) => service.type === type));
  const describeStatus = (type: string): VNode => {
    const officer = requesterOf(type);
    if (officer) return <NameCell name={<Badge tone="warning">{keys('pending')}</Badge>} detail={t('requestedBy', { officer })} />;
    return <Badge tone={isGiven(type) ? 'good' : 'neutral'}>{t(isGiven(type) ? 'consented' : 'notConsented')}</Badge>;
  };
  return (
    <DataTable label={t('title')} rows={[...new Set([...builtInTypes, ...inUse])]} rowKey={(type) => type} empty=""
      columns={[
        { header: t('service'), cell: (type) => <NameCell name={t.value('type', type)} detail={builtInTypes.includes(type) && t.value('purpose', type)} /> },
        { header: t('type'), kind: 'code', cell: (type) => type },
        { header: common('status'), cell: describeStatus },
      ]}
      actions={(type) => (
        <>
          {!isGiven(type) && (
            <Button small variant={requesterOf(type) ? 'primary' : undefined} action="give-consent" onClick={() => giveConsent(type, Boolean(requesterOf(type)))}>
              {requesterOf(type) ? keys('approve') : t('request')}
            </Button>
          )}
          {(isGiven(type) || requesterOf(type)) && canChangeKeys() && <Button small variant="danger" action="withdraw-consent" onClick={() => withdrawConsent(type)}>{t('withdraw')}</Button>}
        </>
      )} />
  );
}

function approveService({ name, type, key, officer }: ServiceAccount): void {
  const contentService = /^content-([a-z]+)-[0-9a-f]{8}$/.exec(name)?.[1];
  openDialog(
    <OfficerDialog title={t('approveTitle')} submitLabel={keys('approve')} onSubmit={(credential) => runCommand(account, 'approve-service', { name, key }, credential)}>
      <Details items={[[common('name'), name], [t('type'), t.value('type', type)], [keys('requestedBy'), officer], [t('publicKey'), <code>{key}</code>]]} />
      <Notice tone="warning">{t('compareKey', { officer })}</Notice>
      {contentService && <p class="help">{t('startHint', { service: contentService })}</p>}
    </OfficerDialog>,
  );
}

function removeService({ name }: ServiceAccount): void {
  confirmAction({ title: t('removeTitle', { name }), message: t('removeMessage'), label: common('remove'), run: () => runCommand(account, 'remove-service', { name }) });
}

function Services({ services }: { services: readonly ServiceAccount[] }): VNode {
  return (
    <Card title={t('accounts')} description={t('accountsDescription')}>
      <DataTable label={t('accounts')} rows={services} rowKey={(row) => row.name} empty={t('noAccounts')} emptyHint={<code>sotto content enable SERVICE -officer-file FILE</code>}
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
          {(state.officers?.length ?? 0) < 2 && <Notice tone="warning"><a href={pageLink('officers')}>{t('needsOfficers')}</a></Notice>}
          <Consents state={state} />
          <Services services={state.services ?? []} />
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'consent', section: 'keys', order: 20, title: () => t('title'), access: keyAccess, component: Consent });
