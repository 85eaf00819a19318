import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { account } from '../session';
import { Button, DataTable, Loaded, PageHeader, TextField, definePage, formatDateTime, openDialog, showToast, useForm, useQuery } from '../ui';
import { runCommand } from './commands';
import type { WaitingSignIn } from './commands';
import { OfficerDialog, keyAccess } from './officer';

const t = consoleText('keys/signins');

/** Without `signIn`, it confirms the change of a provider or a client secret. */
function ConfirmDialog({ signIn }: { signIn?: WaitingSignIn }): VNode {
  const form = useForm({ code: '' });
  const submit = async (credential: string): Promise<void> => {
    const { confirmed } = await runCommand(account, 'confirm-sign-in', { account: signIn?.account ?? '', code: form.values.code.normalize('NFKC') }, credential);
    showToast(t(confirmed ? 'confirmed' : 'requested'));
  };
  return (
    <OfficerDialog title={signIn ? t('confirmTitle', { address: signIn.address }) : t('confirmChange')} submitLabel={t('confirm')} onSubmit={submit}>
      <p>{t(signIn ? 'confirmMessage' : 'changeMessage')}</p>
      <TextField label={t('code')} required {...form.bind('code')} />
    </OfficerDialog>
  );
}

function SignIns(): VNode {
  const query = useQuery(() => runCommand(account, 'list-sign-ins', {}), [], 15_000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')}>
        <Button action="confirm-change" onClick={() => openDialog(<ConfirmDialog />)}>{t('confirmChange')}</Button>
      </PageHeader>
      <Loaded query={query}>{(rows) => (
        <DataTable label={t('title')} rows={rows} rowKey={(row) => row.device} empty={t('empty')}
          columns={[
            { header: t('account'), cell: (row) => row.address },
            { header: t('cause'), cell: (row) => t.value('cause', row.cause) },
            { header: t('since'), kind: 'nowrap', cell: (row) => formatDateTime(row.since) },
          ]}
          actions={(row) => <Button small action="confirm-sign-in" onClick={() => openDialog(<ConfirmDialog signIn={row} />)}>{t('confirm')}</Button>} />
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'sign-ins', section: 'keys', order: 35, title: () => t('title'), access: keyAccess, component: SignIns });
