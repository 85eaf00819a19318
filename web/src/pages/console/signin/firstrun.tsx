// The first step of a new installation: its first administrator.

import type { ComponentChildren, VNode } from 'preact';
import { offered } from '../../../lib/account/trust';
import { account } from '../session';
import { Standalone } from '../shell/chrome';
import { Form, Notice, TextField, navigate, useForm } from '../ui';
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
      <p class="muted">{t('welcomeText', { domain })}</p>
      {domain === 'localhost' && <Notice tone="warning">{t('localDomain')}</Notice>}
      <Form submitLabel={t('createAdministrator')} onSubmit={create}>
        <TextField label={t('claimCode')} help={t('claimHelp')} required {...form.bind('code')} />
        <TextField label={t('name')} autocomplete="name" maxLength={64} required {...form.bind('name')} />
        <TextField label={t('email')} type="email" autocomplete="username" required {...form.bind('email')} />
        <TextField label={t('password')} help={t('passwordHelp')} type="password" autocomplete="new-password" required {...form.bind('password')} />
      </Form>
      {children}
    </Standalone>
  );
}
