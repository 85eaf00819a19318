// The second step of a sign-in: verify a factor, or enroll one if the policy requires it.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { SecondFactorStep, SignInProgress } from '../../../lib/account/pending';
import type { SignIn } from '../../../lib/account/signin';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { Standalone } from '../shell/chrome';
import { Button, Form, useForm } from '../ui';
import { CodeField, RecoveryCodes, TotpKey } from './factorparts';
import { t } from './text';

interface StepProps {
  readonly signIn: SignIn;
  readonly step: SecondFactorStep;
  readonly onProgress: (progress: SignInProgress) => void;
}

export function SecondStep({ signIn, step, onProgress }: StepProps): VNode {
  const methods = step.methods.filter((candidate) => candidate !== 'passkey' || supportsPasskeys());
  const [method, setMethod] = useState(methods[0] ?? 'recovery');
  const [enrollment, setEnrollment] = useState<TotpEnrollment>();
  const form = useForm({ code: '' });
  // Without recovery codes to show, the step stays until the session has loaded.
  const advance = (progress: SignInProgress): void => (progress.recoveryCodes ? onProgress(progress) : undefined);
  const submitCode = (): Promise<void> => signIn.submitCode(step, form.values.code.trim()).then(advance);
  const submitPasskey = (): Promise<void> => signIn.usePasskey(step).then(advance);

  const renderForm = (): VNode => {
    if (enrollment) return <Form key="enroll" submitLabel={t('verify')} onSubmit={submitCode}><TotpKey enrollment={enrollment} /><CodeField method="totp" {...form.bind('code')} /></Form>;
    if (step.enroll) return <Form key="offer" submitLabel={t('addTotp')} onSubmit={() => signIn.beginTotp(step).then(setEnrollment)}><p>{t('enrollText')}</p></Form>;
    if (method === 'passkey') return <Form key={method} submitLabel={t('use.passkey')} onSubmit={submitPasskey} />;
    return <Form key={method} submitLabel={t('verify')} onSubmit={submitCode}><CodeField method={method} {...form.bind('code')} /></Form>;
  };
  return (
    <Standalone title={t('twoStep')} view={`${method} ${Boolean(enrollment)}`}>
      {renderForm()}
      <div class="alternatives">
        {step.enroll && methods.includes('passkey') && <Button action="add-passkey" onClick={submitPasskey}>{t('addPasskey')}</Button>}
        {!step.enroll && methods.filter((other) => other !== method).map((other) => (
          <Button key={other} action={`use-${other}`} onClick={() => setMethod(other)}>{t(`use.${other}`)}</Button>
        ))}
        <Button variant="link" action="restart" onClick={() => onProgress({})}>{t('back')}</Button>
      </div>
    </Standalone>
  );
}

export function RecoveryStep({ signIn, codes }: { signIn: SignIn; codes: readonly string[] }): VNode {
  return (
    <Standalone title={t('recoveryTitle')} view="recovery">
      <Form submitLabel={t('codesSaved')} onSubmit={() => signIn.finish()}><RecoveryCodes codes={codes} /></Form>
    </Standalone>
  );
}
