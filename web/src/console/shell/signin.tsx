import type { VNode } from 'preact';
import { account, signInWithToken } from '../session';
import { Form, TextField, useForm } from '../ui';
import { Standalone } from './chrome';
import { t } from './text';

export function SignIn(): VNode {
  const form = useForm({ email: '', password: '', token: '' });
  const { email, password, token } = form.values;
  return (
    <Standalone title={t('signIn')}>
      <Form submitLabel={t('signIn')} onSubmit={() => account.do.signIn(email, password)}>
        <TextField label={t('email')} type="email" autocomplete="username" required {...form.bind('email')} />
        <TextField label={t('password')} type="password" autocomplete="current-password" required {...form.bind('password')} />
      </Form>
      <Form submitLabel={t('signIn')} onSubmit={() => signInWithToken(token.trim())}>
        <TextField label={t('adminToken')} type="password" required {...form.bind('token')} />
      </Form>
    </Standalone>
  );
}
