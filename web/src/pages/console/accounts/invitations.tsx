import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { account } from '../session';
import { Button, DataTable, FormDialog, Loaded, TextField, api, confirmAction, formatDateTime, openDialog, showSecret, useForm, useQuery } from '../ui';
import { MailCodeForm, isMailable, mailCode, useMailSettings } from './mailcode';
import { readClientOrigin, readShareOrigin, useNames } from './names';
import { RoleBadges } from './parts';
import { RolesField } from './roles';

const mail = consoleText('settings/mail');
const shared = consoleText('accounts/shared');
const t = consoleText('accounts/users');

function InviteDialog(): VNode {
  const form = useForm({ email: '', roles: ['member'] as readonly string[] });
  const submit = async (): Promise<void> => {
    const { email, roles } = form.values;
    const [origin, local] = await Promise.all([readShareOrigin(), readClientOrigin()]);
    const help = <><p>{t('invitationHelp', { email })}</p>{origin !== local && <p>{t('invitationAddress', { local })}</p>}</>;
    showSecret(t('invitationLink'), origin + await account.do.invite(email.trim(), roles), help, <MailCodeForm email={email.trim()} roles={roles} />);
  };
  return (
    <FormDialog title={t('invite')} submitLabel={t('createInvitation')} onSubmit={submit}>
      <TextField label={shared('email')} type="email" required {...form.bind('email')} />
      <RolesField {...form.bind('roles')} />
    </FormDialog>
  );
}

export function InviteButton(): VNode {
  return <Button variant="primary" action="invite" onClick={() => openDialog(<InviteDialog />)}>{t('invite')}</Button>;
}

function revoke({ id, email }: Identity['Invitation']): void {
  confirmAction({
    title: t('revokeTitle'), message: t('revokeMessage', { email }), label: t('revoke'),
    run: () => api.delete('/v1/invitations/{invitation}', { path: { invitation: id } }),
  });
}

export function Invitations(): VNode {
  const query = useQuery(() => api.get('/v1/invitations'));
  const canMail = useMailSettings() !== undefined;
  const nameOf = useNames(query.data?.invitations.map((row) => row.issuer) ?? []);
  return (
    <Loaded query={query}>{({ invitations }) => (
      <DataTable label={t('invitations')} rows={invitations} rowKey={(row) => row.id} searchText={(row) => row.email} empty={t('noInvitations')}
        columns={[
          { header: shared('email'), cell: (row) => row.email },
          { header: shared('roles'), cell: (row) => <RoleBadges roles={row.roles} /> },
          { header: t('invitedBy'), cell: (row) => (row.issuer ? nameOf(row.issuer) : '—') },
          { header: t('expires'), kind: 'nowrap', cell: (row) => formatDateTime(row.expires) },
        ]}
        actions={(row) => (
          <>
            {canMail && isMailable(row.roles) && <Button small action="mail-invitation" onClick={() => mailCode(row.email)}>{mail('sendCode')}</Button>}
            <Button small variant="danger" action="revoke" onClick={() => revoke(row)}>{t('revoke')}</Button>
          </>
        )} />
    )}</Loaded>
  );
}
