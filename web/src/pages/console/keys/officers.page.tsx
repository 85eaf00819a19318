import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { account } from '../session';
import { Button, CopyValue, DataTable, Loaded, Notice, PageHeader, TextField, common, definePage, formatDateTime, openDialog, showSecret, useForm } from '../ui';
import { runCommand } from './commands';
import type { Officer } from './commands';
import { OfficerDialog, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/officers');

function AppointDialog(): VNode {
  const form = useForm({ name: '' });
  const submit = async (credential: string): Promise<void> => {
    const added = await runCommand(account, 'add-officer', form.values, credential);
    showSecret(t('credentialOf', { name: added.name }), added.credential, t('handOver'));
  };
  return (
    <OfficerDialog title={t('appoint')} submitLabel={t('appoint')} onSubmit={submit}>
      <p>{t('appointMessage')}</p>
      <TextField label={common('name')} help={t('nameHelp')} required pattern="[A-Za-z0-9._\-]{1,64}" {...form.bind('name')} />
    </OfficerDialog>
  );
}

function removeOfficer({ name }: Officer): void {
  openDialog(
    <OfficerDialog title={t('removeTitle', { name })} submitLabel={t('remove')} danger onSubmit={(credential) => runCommand(account, 'remove-officer', { name }, credential)}>
      <p>{t('removeMessage')}</p>
    </OfficerDialog>,
  );
}

function Officers(): VNode {
  const query = useKmsState();
  const count = query.data?.officers?.length ?? 0;
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        {count >= 2 && <Button variant="primary" action="appoint" onClick={() => openDialog(<AppointDialog />)}>{t('appoint')}</Button>}
      </PageHeader>
      <Loaded query={query}>{({ officers }) => (
        <>
          {count < 2 && <Notice title={t('firstTitle')}><p>{t('firstMessage')}</p><CopyValue value="sotto kms officers add NAME > NAME.officer" /></Notice>}
          <DataTable label={t('title')} rows={officers} rowKey={(row) => row.name} empty={t('empty')}
            columns={[
              { header: common('name'), cell: (row) => row.name },
              { header: t('appointedBy'), cell: (row) => row.added ?? <span class="muted">{t('commandLine')}</span> },
              { header: t('appointed'), kind: 'nowrap', cell: (row) => formatDateTime(row.at) },
            ]}
            actions={count > 2 ? (row) => <Button small variant="danger" action="remove" onClick={() => removeOfficer(row)}>{t('remove')}</Button> : undefined} />
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'officers', section: 'keys', order: 30, title: () => t('title'), access: keyAccess, component: Officers });
