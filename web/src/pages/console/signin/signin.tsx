// What the console shows until there is a session.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AccountState } from '../../../lib/account/agent';
import type { SignInProgress } from '../../../lib/account/pending';
import { SignIn } from '../../../lib/account/signin';
import { SingleSignOn, hasProviderResponse } from '../../../lib/account/sso';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { account, accountState, sessionEnd, signInWithToken } from '../session';
import { Standalone } from '../shell/chrome';
import { useSignal } from '../../../ui/signal';
import { Button, Details, ErrorNotice, Form, Loading, Notice, TextField, useAction, useForm, useQuery } from '../ui';
import { FirstRun, findUnclaimedDomain } from './firstrun';
import { RecoveryStep, SecondStep } from './secondstep';
import { t } from './text';

const signIn = new SignIn(account);
const sso = new SingleSignOn(account);

function ChangedService({ changed: { known, offered } }: { changed: NonNullable<AccountState['changed']> }): VNode {
  return (
    <>
      <Notice tone="danger" title={t('changedTitle')}>{t('changedText')}</Notice>
      <Details items={[[t('known'), <code class="multiline">{known.join('\n')}</code>], [t('offered'), <code class="lines">{offered.join('\n')}</code>]]} />
      <Button variant="danger" action="trust" onClick={() => account.do.trustChanged()}>{t('trust')}</Button>
    </>
  );
}

function TokenForm(): VNode {
  const form = useForm({ token: '' });
  return (
    <Form submitLabel={t('signIn')} onSubmit={() => signInWithToken(form.values.token.trim())}>
      <TextField label={t('token')} help={t('tokenHelp')} type="password" required pattern="[ -~]+" {...form.bind('token')} />
    </Form>
  );
}

function PasswordForm({ onProgress }: { onProgress: (progress: SignInProgress) => void }): VNode {
  const form = useForm({ email: '', password: '' });
  return (
    <Form submitLabel={t('signIn')} onSubmit={() => signIn.withPassword(form.values.email.trim(), form.values.password).then(onProgress)}>
      <TextField label={t('email')} type="email" autocomplete="username" required {...form.bind('email')} />
      <TextField label={t('password')} type="password" autocomplete="current-password" required {...form.bind('password')} />
    </Form>
  );
}

function SsoForm(): VNode {
  const form = useForm({ email: '' });
  const visitProvider = async (): Promise<void> => {
    const email = form.values.email.trim();
    if (!(await sso.findProvider(email))) throw new Error(t('noSso'));
    await sso.signIn(email);
  };
  return (
    <Form submitLabel={t('continue')} onSubmit={visitProvider}>
      <TextField label={t('email')} help={t('ssoHelp')} type="email" autocomplete="username" required {...form.bind('email')} />
    </Form>
  );
}

export function SignInPage(): VNode {
  const { service, changed, user } = useSignal(accountState);
  const end = useSignal(sessionEnd);
  const [chosen, choose] = useState<'password' | 'sso' | 'token'>('password');
  const [progress, setProgress] = useState<SignInProgress>({});
  const ssoReturn = useAction();
  const hasAccounts = service === 'there';
  const unclaimed = useQuery(async () => (hasAccounts && !changed ? findUnclaimedDomain() : ''), [hasAccounts, !changed]);
  useEffect(() => setProgress({}), [end]);
  useEffect(() => {
    // A signed-in user's response belongs to the page that tests the provider.
    if (!user && hasProviderResponse()) void ssoReturn.run(async () => setProgress(await sso.resume() ?? {}));
  }, []);

  if (progress.recoveryCodes) return <RecoveryStep signIn={signIn} codes={progress.recoveryCodes} />;
  if (progress.secondFactor) return <SecondStep signIn={signIn} step={progress.secondFactor} onProgress={setProgress} />;
  if (ssoReturn.busy || (unclaimed.data === undefined && !unclaimed.error)) return <Loading />;

  const method = hasAccounts ? chosen : 'token';
  const tokenLink = <Button variant="link" action="use-token" onClick={() => choose('token')}>{t('useToken')}</Button>;
  if (unclaimed.data && method === 'password') return <FirstRun domain={unclaimed.data}><div class="alternatives">{tokenLink}</div></FirstRun>;

  const renderForm = (): VNode => {
    if (method === 'token') return <TokenForm />;
    if (changed) return <ChangedService changed={changed} />;
    return method === 'sso' ? <SsoForm /> : <PasswordForm onProgress={setProgress} />;
  };
  const offersOthers = method === 'password' && !changed;
  return (
    <Standalone title={t('signIn')} view={method}>
      {end?.reason && <Notice tone="warning">{t(`ended.${end.reason}`)}</Notice>}
      <ErrorNotice error={end?.error ?? ssoReturn.error} />
      {renderForm()}
      {hasAccounts && (
        <div class="alternatives">
          {offersOthers && <Button action="use-sso" onClick={() => choose('sso')}>{t('useSso')}</Button>}
          {offersOthers && supportsPasskeys() && <Button action="use-passkey" onClick={() => signIn.withPasskey()}>{t('usePasskey')}</Button>}
          {method === 'password' ? tokenLink : <Button variant="link" action="use-password" onClick={() => choose('password')}>{t('back')}</Button>}
        </div>
      )}
    </Standalone>
  );
}
