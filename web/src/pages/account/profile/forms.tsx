// The sections of the account page that consist of one form.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { SignedIn } from '../../../lib/account/identity';
import { refreshShareOrigin, shareOrigin } from '../../../lib/sharing';
import { FormDialog, openDialog } from '../../../ui/components/dialog';
import { useForm } from '../../../ui/components/form';
import { t } from '../../../ui/text/account';
import { EmailField, HiddenUsername, NameField, NewPasswordField, RequiredField, SectionForm } from '../form';
import type { HostProps } from '../host';
import { describeDevice, isApplication } from './devices';
import { Section } from './parts';

export function InvitationSection({ app }: HostProps<'account' | 'copy'>): VNode {
  const [email, setEmail] = useState('');
  const copyInvitation = async (): Promise<void> => {
    const [path, problem] = await Promise.all([app.account.do.invite(email.trim()), refreshShareOrigin()]);
    if (problem) await app.copy(shareOrigin() + path, t('share.local', { reason: t(`share.${problem}`) }), 'warn');
    else await app.copy(shareOrigin() + path, t('account.invite.copied', { email: email.trim() }));
    setEmail('');
  };
  return (
    <Section title={t('account.invite')} help={t('account.invite.text')}>
      <SectionForm submitLabel={t('account.invite.do')} onSubmit={copyInvitation}><EmailField name="invited" autocomplete="off" value={email} onChange={setEmail} /></SectionForm>
    </Section>
  );
}

export function NameSection({ app, initialName }: HostProps<'account' | 'notice'> & { initialName: string }): VNode {
  const [name, setName] = useState(initialName);
  const saveName = async (): Promise<void> => {
    await app.account.do.rename(name.trim());
    app.notice(t('account.saved'));
  };
  return (
    <Section title={t('account.profile')}>
      <SectionForm onSubmit={saveName}><NameField name="name" help={t('account.name.help')} value={name} onChange={setName} /></SectionForm>
    </Section>
  );
}

const emptyPasswords = { 'password': '', 'new-password': '' };

/** Resolves to whether to go on. The form reports a refusal, because it has the fields to correct. */
function confirmPasswordChange(others: readonly SignedIn[]): Promise<boolean> {
  return new Promise((resolve) => openDialog(
    <FormDialog name="change-password" title={t('account.password.ask')} submitLabel={t('account.password.change')} submit={{ action: 'confirm' }} onSubmit={() => resolve(true)}>
      <p>{t('account.password.ask.text')}</p>
      <ul>{others.map((device) => <li key={device.id}>{describeDevice(device)}</li>)}</ul>
    </FormDialog>,
    () => resolve(false),
  ));
}

export function PasswordSection({ app, email }: HostProps<'account' | 'notice'> & { email: string }): VNode {
  const form = useForm(emptyPasswords);
  const changePassword = async (): Promise<void> => {
    const others = (await app.account.do.devices()).filter((device) => !device.current && !isApplication(device));
    if (others.length > 0 && !await confirmPasswordChange(others)) return;
    await app.account.do.changePassword(form.values.password, form.values['new-password']);
    form.set(emptyPasswords);
    app.notice(t('account.password.changed'));
  };
  return (
    <Section title={t('account.password')}>
      <SectionForm submitLabel={t('account.password.change')} onSubmit={changePassword}>
        <HiddenUsername email={email} />
        <RequiredField label={t('account.password.old')} autocomplete="current-password" {...form.bind('password')} />
        <NewPasswordField label={t('account.password.new')} {...form.bind('new-password')} />
      </SectionForm>
    </Section>
  );
}
