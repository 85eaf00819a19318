import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { NameCell } from '../accounts/parts';
import { fetchAlerts } from '../appliance/alerts';
import type { Alert } from '../appliance/alerts';
import { FindingText } from '../appliance/findingtext';
import { account } from '../session';
import {
  Badge, Button, Checkbox, DataTable, Details, Loaded, Notice, NumberField, PageHeader, TextArea, TextField,
  common, confirmAction, definePage, formatNumber, openDialog, showSecret, useForm, useQuery,
} from '../ui';
import { ServiceApproval } from './approval';
import { runCommand } from './commands';
import type { Provider } from './commands';
import { OfficerDialog, canChangeKeys, keyAccess } from './officer';

const t = consoleText('keys/providers');
const keys = consoleText('keys/keys');

const mebibyte = 2 ** 20;
/** With the other settings, this fits into the input of a KMS command. */
const maxRootsLength = 3000;

function AddDialog(): VNode {
  const form = useForm({ name: '', url: '', roots: '', mayDelete: false, history: false, fileSize: 10 });
  const submit = async (credential: string): Promise<void> => {
    const { fileSize, ...settings } = form.values;
    if (settings.roots.length > maxRootsLength) throw new Error(t('rootsTooLong'));
    const added = await runCommand(account, 'add-provider', { ...settings, fileBytes: fileSize * mebibyte }, credential);
    showSecret(t('secretOf', { name: added.name }), added.secret, t('secretHelp'));
  };
  return (
    <OfficerDialog title={t('add')} submitLabel={t('add')} onSubmit={submit}>
      <Notice tone="warning">{t('warning')}</Notice>
      <TextField label={common('name')} help={t('nameHelp')} required {...form.bind('name')} />
      <TextField label={t('url')} type="url" required {...form.bind('url')} />
      <TextArea label={t('roots')} help={t('rootsHelp')} rows={2} monospace {...form.bind('roots')} />
      <NumberField label={t('fileSize')} max={32} {...form.bind('fileSize')} />
      <Checkbox label={t('mayDelete')} {...form.bind('mayDelete')} />
      <Checkbox label={t('history')} {...form.bind('history')} />
    </OfficerDialog>
  );
}

function approveProvider({ id, name, url, roots, mayDelete, history, fileBytes, asked }: Provider): void {
  openDialog(
    <OfficerDialog title={t('approveTitle', { name })} submitLabel={keys('approve')} onSubmit={(credential) => runCommand(account, 'approve-provider', { id }, credential)}>
      <Notice tone="warning">{t('warning')}</Notice>
      <Details items={[
        [t('url'), <code>{url}</code>], Boolean(roots) && [t('roots'), <code>{roots}</code>], [t('fileSize'), formatNumber(fileBytes / mebibyte)],
        [t('mayDelete'), common(mayDelete ? 'yes' : 'no')], [t('history'), common(history ? 'yes' : 'no')], [keys('requestedBy'), asked],
      ]} />
    </OfficerDialog>,
  );
}

function removeProvider({ id, name }: Provider): void {
  confirmAction({ title: t('removeTitle', { name }), message: t('removeMessage'), label: common('remove'), run: () => runCommand(account, 'remove-provider', { id }) });
}

function ProviderName({ provider: { name, url }, alerts }: { provider: Provider; alerts: readonly Alert[] }): VNode {
  const alert = alerts.find(({ subject }) => subject === `DLP provider ${name}`);
  return (
    <>
      <NameCell name={name} detail={url} />
      {alert && <Notice tone={alert.severity === 'critical' ? 'danger' : 'warning'}><FindingText text={alert.message} /></Notice>}
    </>
  );
}

function Providers(): VNode {
  const query = useQuery(() => runCommand(account, 'list-providers', {}), [], 15_000);
  const alerts = useQuery(fetchAlerts, [], 15_000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button variant="primary" action="add-provider" onClick={() => openDialog(<AddDialog />)}>{t('add')}</Button>
      </PageHeader>
      <Loaded query={query}>{(providers) => (
        <DataTable label={t('title')} rows={providers} rowKey={(row) => row.id} empty={t('empty')}
          columns={[
            { header: common('name'), cell: (row) => <ProviderName provider={row} alerts={alerts.data ?? []} /> },
            { header: t('mayDelete'), cell: (row) => common(row.mayDelete ? 'yes' : 'no') },
            { header: keys('requestedBy'), cell: (row) => row.asked },
            { header: keys('approvedBy'), cell: (row) => row.agreed || <Badge tone="warning">{keys('pending')}</Badge> },
          ]}
          actions={(row) => (
            <>
              {!row.agreed && <Button small variant="primary" action="approve-provider" onClick={() => approveProvider(row)}>{keys('approve')}</Button>}
              {canChangeKeys() && <Button small variant="danger" action="remove-provider" onClick={() => removeProvider(row)}>{common('remove')}</Button>}
            </>
          )} />
      )}</Loaded>
      <ServiceApproval service="dlp" />
    </>
  );
}

export default definePage({ id: 'dlp-providers', section: 'compliance', order: 70, feature: 'content', title: () => t('title'), access: keyAccess, component: Providers });
