// The client's card for signing in, signing up and resetting a password. Each may lead to a second step.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { SecondFactorStep, SignInProgress } from '../../../lib/account/pending';
import { preference, remember } from '../../../lib/settings';
import { t } from '../../../ui/text/account';
import type { Key } from '../../../ui/text/account';
import type { HostProps } from '../host';
import { Link } from '../link';
import { Note, ResetForm } from './resetform';
import { SecondStep } from './secondstep';
import { SignInForm } from './signinform';
import { SignUpForm } from './signupform';

type FormName = 'sign-in' | 'sign-up' | 'reset';

const layouts: Record<FormName, { title: Key; links: Record<string, Key> }> = {
  'sign-in': { title: 'account.signIn', links: { '/sign-up': 'account.signUp', '/reset-password': 'account.forgot' } },
  'sign-up': { title: 'account.signUp', links: { '/sign-in': 'account.have' } },
  'reset': { title: 'account.reset.title', links: { '/sign-in': 'account.signIn' } },
};

const rememberEmail = (email: string): void => remember('email', email);

export function SignInPage({ app, form }: HostProps<'account' | 'state' | 'visit'> & { form: FormName }): VNode {
  const { account } = app;
  const [step, setStep] = useState<SecondFactorStep>();
  const restartSignIn = (): void => (form === 'sign-in' ? setStep(undefined) : app.visit(`/sign-in${location.search}`));
  if (step) return <div class="card enter"><SecondStep account={account} step={step} onRestart={restartSignIn} /></div>;

  const { title, links } = layouts[form];
  const { ended } = account.state;
  const showProgress = ({ secondFactor }: SignInProgress): void => setStep(secondFactor);
  // The links keep the query, which names the page to return to.
  return (
    <div class="card enter">
      <h1>{t(title)}</h1>
      {form === 'sign-in' && ended && <Note text={t(`account.ended.${ended}`)} />}
      {form === 'sign-in' && <SignInForm account={account} initialEmail={preference('email')} onEmailUsed={rememberEmail} onProgress={showProgress} />}
      {form === 'sign-up' && <SignUpForm account={account} initialName={app.state.name} onEmailUsed={rememberEmail} onProgress={showProgress} />}
      {form === 'reset' && <ResetForm account={account} initialEmail={preference('email')} onProgress={showProgress} />}
      <p class="enter-below">{Object.entries(links).map(([path, label]) => <Link key={path} app={app} href={path + location.search}>{t(label)}</Link>)}</p>
    </div>
  );
}
