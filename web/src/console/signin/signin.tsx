// What the console shows until there is a session.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { AccountState } from '../../account/agent';
import type { SignInProgress } from '../../account/pending';
import { SignIn } from '../../account/signin';
import { supportsPasskeys } from '../../account/webauthn';
import { account, accountState, sessionEnd, signInWithToken } from '../session';
import { Standalone } from '../shell/chrome';
import { useSignal } from '../signal';
import { Button, Details, ErrorNotice, Form, Loading, Notice, TextField, useForm, useQuery } from '../ui';
import { FirstRun, findUnclaimedDomain } from './firstrun';
import { RecoveryStep, SecondStep } from './secondstep';
import { t } from './text';

const signIn = new SignIn(account);

function ChangedService({ changed: { known, offered } }: { changed: NonNullable<AccountState['changed']> }): VNode {
  return (
    <>
      <Notice tone="danger" title={t('changedTitle')}>{t('changedText')}</Notice>
      <Details items={[[t('known'), <code class="lines">{known.join('\n')}</code>], [t('offered'), <code class="lines">{offered.join('\n')}</code>]]} />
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

export function SignInPage(): VNode {
  const { service, changed } = useSignal(accountState);
  const end = useSignal(sessionEnd);
  const [chosen, choose] = useState<'password' | 'token'>('password');
  const [progress, setProgress] = useState<SignInProgress>({});
  const hasAccounts = service === 'there';
  const unclaimed = useQuery(async () => (hasAccounts && !changed ? findUnclaimedDomain() : ''), [hasAccounts, !changed]);
  useEffect(() => setProgress({}), [end]);

  const method = hasAccounts ? chosen : 'token';
  const switchTo = (target: typeof chosen, label: string): VNode => <Button variant="link" action={`use-${target}`} onClick={() => choose(target)}>{label}</Button>;
  if (progress.recoveryCodes) return <RecoveryStep signIn={signIn} codes={progress.recoveryCodes} />;
  if (progress.secondFactor) return <SecondStep signIn={signIn} step={progress.secondFactor} onProgress={setProgress} />;
  if (unclaimed.data === undefined && !unclaimed.error) return <Loading />;
  if (unclaimed.data && method === 'password') return <FirstRun domain={unclaimed.data}><div class="alternatives">{switchTo('token', t('useToken'))}</div></FirstRun>;
  return (
    <Standalone title={t('signIn')} view={method}>
      {end?.reason && <Notice tone="warning">{t(`ended.${end.reason}`)}</Notice>}
      <ErrorNotice error={end?.error} />
      {method === 'token' ? <TokenForm /> : changed ? <ChangedService changed={changed} /> : <PasswordForm onProgress={setProgress} />}
      {hasAccounts && (
        <div class="alternatives">
          {method === 'password' && !changed && supportsPasskeys() && <Button action="use-passkey" onClick={() => signIn.withPasskey()}>{t('usePasskey')}</Button>}
          {method === 'token' ? switchTo('password', t('useAccount')) : switchTo('token', t('useToken'))}
        </div>
      )}
    </Standalone>
  );
}
