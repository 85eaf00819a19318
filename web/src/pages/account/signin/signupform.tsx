import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Organisation } from '../../../lib/account/identity';
import { SignIn } from '../../../lib/account/signin';
import { Failure, failureOf } from '../../../lib/api';
import { useForm } from '../../../ui/components/form';
import { t } from '../../../ui/text/account';
import { EmailField, NameField, NewPasswordField, PageForm, RequiredField } from '../form';
import type { SignInFormProps } from './signinform';

type SignUpPolicy = Organisation['signUp'];

/** The URL's fragment may hold an invitation. The organization of the address decides whether a code is needed. */
export function SignUpForm({ account, initialName, onEmailUsed, onProgress }: Omit<SignInFormProps, 'initialEmail'> & { initialName: string }): VNode {
  const [invitation] = useState(() => new URLSearchParams(location.hash.slice(1)));
  const form = useForm({ name: initialName, email: invitation.get('email') ?? '', password: '', code: invitation.get('code') ?? '' });
  const email = form.values.email.trim();
  const code = form.values.code.trim();
  const [lookup, setLookup] = useState<{ email: string; policy: SignUpPolicy }>({ email: '', policy: code ? 'invitation' : 'open' });
  const [wasCodeMissing, setCodeMissing] = useState(false);
  const emailInput = useRef<HTMLInputElement>(null);
  const codeInput = useRef<HTMLInputElement>(null);

  const findPolicy = async (): Promise<SignUpPolicy> => {
    const root = invitation.get('root');
    if (root) await account.do.invited(root, invitation.get('domain') ?? '');
    if (email === lookup.email || !emailInput.current?.validity.valid) return lookup.policy;
    const { signUp: policy } = await account.do.organisation(email).catch((error: unknown) => {
      throw failureOf(error).code === 'not_found' ? new Failure('no_organisation') : error;
    });
    setLookup({ email, policy });
    return policy;
  };
  const prefetchPolicy = (): void => void findPolicy().catch(() => undefined); // submitting reports the error
  useLayoutEffect(prefetchPolicy, []);
  useLayoutEffect(() => {
    if (wasCodeMissing) codeInput.current?.focus();
  }, [wasCodeMissing]);

  const createAccount = async (): Promise<void> => {
    const { name, password } = form.values;
    setCodeMissing(false);
    const needsCode = await findPolicy() !== 'open';
    if (needsCode && !code) return setCodeMissing(true);
    await account.do.signUp({ email, name: name.trim(), password, code: needsCode ? code : '' }).catch(async (error: unknown) => {
      const reason = failureOf(error).code;
      if (reason !== 'second_factor_required') throw reason === 'conflict' ? new Failure('account_exists') : error;
      onProgress(await new SignIn(account).withPassword(email, password)); // the account has been created
    });
    onEmailUsed?.(email);
  };

  return (
    <PageForm submitLabel={t('account.signUp.do')} onSubmit={createAccount}>
      <NameField {...form.bind('name')} />
      <EmailField ref={emailInput} onBlur={prefetchPolicy} {...form.bind('email')} />
      <NewPasswordField label={t('account.password')} {...form.bind('password')} />
      {lookup.policy !== 'open' && (
        <RequiredField ref={codeInput} label={t(`account.${lookup.policy}`)} help={t(`account.${lookup.policy}.help`)} {...form.bind('code')} />
      )}
    </PageForm>
  );
}
