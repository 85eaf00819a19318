// The first step of a new installation: its first administrator.

import type { ComponentChildren, VNode } from 'preact';
import { offered } from '../../../lib/account/trust';
import { t as accountText } from '../../../ui/text/account';
import { EmailField, NameField, NewPasswordField, RequiredField } from '../../account/form';
import { account } from '../session';
import { Standalone } from '../shell/chrome';
import { Form, Notice, navigate, useForm } from '../ui';
import { t } from './text';

/** Returns the organization's domain if it has no account yet, and otherwise an empty string. */
export async function findUnclaimedDomain(): Promise<string> {
  const service = await offered((...args) => fetch(...args));
  if (!service) return '';
  const { signUp } = await account.do.organisation(`setup@${service.domain}`);
  return signUp === 'claim' ? service.domain : '';
}

export function FirstRun({ domain, children }: { domain: string; children: ComponentChildren }): VNode {
  const form = useForm({ code: '', name: '', email: '', password: '' });
  const create = async (): Promise<void> => {
    const { code, name, email, password } = form.values;
    await account.do.signUp({ code: code.trim(), name: name.trim(), email: email.trim(), password });
    navigate('setup');
  };
  return (
    <Standalone title={t('welcome')} view="first-run">
      <h1>{t('welcome')}</h1>
      <p class="muted">{t('welcomeText', { domain })}</p>
      {domain === 'localhost' && <Notice tone="warning">{t('localDomain')}</Notice>}
      <Form validate submitLabel={t('createAdministrator')} onSubmit={create}>
        <RequiredField label={accountText('account.claim')} help={t('claimHelp')} {...form.bind('code')} />
        <NameField {...form.bind('name')} />
        <EmailField {...form.bind('email')} />
        <NewPasswordField label={accountText('account.password')} {...form.bind('password')} />
      </Form>
      {children}
    </Standalone>
  );
}
