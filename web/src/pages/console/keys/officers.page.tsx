import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { account } from '../session';
import { Button, CopyValue, DataTable, Loaded, Notice, PageHeader, TextField, common, definePage, formatDateTime, openDialog, showSecret, useForm } from '../ui';
import { runCommand } from './commands';
import type { Officer } from './commands';
import { OfficerDialog, QuorumNotice, countRequiredOfficers, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/officers');

interface AppointProps { command: 'add-officer' | 'require-two'; title: string; message: string }

function AppointDialog({ command, title, message }: AppointProps): VNode {
  const form = useForm({ name: '' });
  const submit = async (credential: string): Promise<void> => {
    const added = await runCommand(account, command, form.values, credential);
    showSecret(t('credentialOf', { name: added.name }), added.credential, t('handOver'));
  };
  return (
    <OfficerDialog title={title} submitLabel={t('appoint')} onSubmit={submit}>
      <p>{message}</p>
      <TextField label={common('name')} help={t('nameHelp')} required pattern="[A-Za-z0-9._\-]{1,64}" {...form.bind('name')} />
    </OfficerDialog>
  );
}

function removeOfficer({ name }: Officer, isSingle: boolean): void {
  openDialog(
    <OfficerDialog title={t('removeTitle', { name })} submitLabel={t('remove')} danger onSubmit={(credential) => runCommand(account, 'remove-officer', { name }, credential)}>
      <p>{t(isSingle ? 'removeSingleMessage' : 'removeMessage')}</p>
    </OfficerDialog>,
  );
}

function Officers(): VNode {
  const query = useKmsState();
  const count = query.data?.officers?.length ?? 0;
  const required = query.data ? countRequiredOfficers(query.data) : 2;
  const appoint = (): void => openDialog(<AppointDialog command="add-officer" title={t('appoint')} message={t(required === 1 ? 'appointSingleMessage' : 'appointMessage')} />);
  const requireTwo = (): void => openDialog(<AppointDialog command="require-two" title={t('requireTwo')} message={t('requireTwoMessage')} />);
  return (
    <>
      <PageHeader title={t('title')} description={t(required === 1 ? 'singleDescription' : 'description')}>
        {required === 1 && <Button action="require-two" onClick={requireTwo}>{t('requireTwo')}</Button>}
        {count >= required && <Button variant="primary" action="appoint" onClick={appoint}>{t('appoint')}</Button>}
      </PageHeader>
      <Loaded query={query}>{(state) => (
        <>
          {(required === 1 || state.acceptsSetupCode) && <QuorumNotice state={state} />}
          {count < required && <Notice title={t('firstTitle')}><p>{t('firstMessage')}</p><CopyValue value="sotto kms officers add NAME > NAME.officer" /></Notice>}
          <DataTable label={t('title')} rows={state.officers} rowKey={(row) => row.name} empty={t('empty')}
            columns={[
              { header: common('name'), cell: (row) => row.name },
              { header: t('appointedBy'), cell: (row) => row.added ?? <span class="muted">{t('independent')}</span> },
              { header: t('appointed'), kind: 'nowrap', cell: (row) => formatDateTime(row.at) },
            ]}
            actions={count > required ? (row) => <Button small variant="danger" action="remove" onClick={() => removeOfficer(row, required === 1)}>{t('remove')}</Button> : undefined} />
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'officers', section: 'keys', order: 30, title: () => t('title'), access: keyAccess, component: Officers });
