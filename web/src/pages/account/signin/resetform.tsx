import type { VNode } from 'preact';
import { SignIn } from '../../../lib/account/signin';
import { useForm } from '../../../ui/components/form';
import { t } from '../../../ui/text/account';
import { EmailField, NewPasswordField, PageForm, RequiredField } from '../form';
import type { SignInFormProps } from './signinform';

/** Sets a new password with an administrator's reset code, and signs in with it. */
export function ResetForm({ account, initialEmail = '', onProgress }: Omit<SignInFormProps, 'onEmailUsed'>): VNode {
  const form = useForm({ 'email': initialEmail, 'code': '', 'new-password': '' });
  const resetPassword = async (): Promise<void> => {
    const { email, code, 'new-password': password } = form.values;
    await account.do.resetPassword(email.trim(), code.trim(), password);
    onProgress(await new SignIn(account).withPassword(email.trim(), password));
  };
  return (
    <PageForm submitLabel={t('account.reset.do')} onSubmit={resetPassword}>
      <EmailField {...form.bind('email')} />
      <RequiredField label={t('account.reset')} {...form.bind('code')} />
      <NewPasswordField label={t('account.password.new')} {...form.bind('new-password')} />
    </PageForm>
  );
}
