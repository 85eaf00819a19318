// The second step of a sign-in, in the client and the console: verify a factor, or enroll one if the policy requires it.

import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import type { FactorMethod, SecondFactorStep, SignInProgress } from '../../../lib/account/pending';
import { SignIn } from '../../../lib/account/signin';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useAction } from '../../../ui/components/query';
import { t } from '../../../ui/text/account';
import { CodeForm, Panel, RecoveryCodes, TextButton, TotpKey } from '../factors/parts';

interface StepProps {
  readonly methods: readonly FactorMethod[];
  readonly onCode: (code: string) => Promise<void>;
  readonly onPasskey: () => Promise<void>;
  readonly onRestart: () => void;
}

function Alternatives({ onRestart, children }: { onRestart: () => void; children?: ComponentChildren }): VNode {
  return <div class="factor-links">{children}<TextButton action="restart" onClick={onRestart}>{t('factor.restart')}</TextButton></div>;
}

/** A button with its error above it. */
function StepButton({ action, label, run, secondary }: { action: string; label: string; run: () => Promise<void>; secondary?: boolean }): VNode {
  const attempt = useAction();
  return (
    <>
      <ErrorNotice error={attempt.error} />
      <Button variant={secondary ? undefined : 'primary'} large action={action} busy={attempt.busy} onClick={() => void attempt.run(run)}>{label}</Button>
    </>
  );
}

function Verification({ methods, onCode, onPasskey, onRestart }: StepProps): VNode {
  const [method, setMethod] = useState(methods[0] ?? 'recovery');
  return (
    <Panel key={method}>
      <h1>{t('factor.title')}</h1>
      {method === 'passkey'
        ? <><p>{t('factor.passkey.text')}</p><StepButton action="passkey" label={t('factor.use.passkey')} run={onPasskey} /></>
        : <CodeForm method={method} submit={{ large: true }} onCode={onCode} />}
      <Alternatives onRestart={onRestart}>
        {methods.filter((other) => other !== method).map((other) => (
          <TextButton key={other} action={`use-${other}`} onClick={() => setMethod(other)}>{t(`factor.use.${other}`)}</TextButton>
        ))}
      </Alternatives>
    </Panel>
  );
}

function Enrollment({ methods, onCode, onPasskey, onRestart, beginTotp }: StepProps & { beginTotp: () => Promise<TotpEnrollment> }): VNode {
  const [totp, setTotp] = useState<TotpEnrollment>();
  if (totp) {
    return (
      <Panel key="totp">
        <h1>{t('factor.totp.title')}</h1>
        <TotpKey enrollment={totp} />
        <CodeForm method="totp" submit={{ large: true }} onCode={onCode} />
        <Alternatives onRestart={onRestart}><TextButton action="other-method" onClick={() => setTotp(undefined)}>{t('factor.other')}</TextButton></Alternatives>
      </Panel>
    );
  }
  return (
    <Panel key="methods">
      <h1>{t('factor.enroll.title')}</h1>
      <p>{t('factor.enroll.text')}</p>
      <StepButton action="add-totp" label={t('factor.totp.add')} run={() => beginTotp().then(setTotp)} />
      {methods.includes('passkey') && <StepButton secondary action="add-passkey" label={t('factor.passkey.add')} run={onPasskey} />}
      <Alternatives onRestart={onRestart} />
    </Panel>
  );
}

/** The step with its heading. It stays after a success, which the account's state reports. */
export function SecondStep({ account, step, onRestart }: { account: Account; step: SecondFactorStep; onRestart: () => void }): VNode {
  const signIn = new SignIn(account);
  const [{ recoveryCodes }, setProgress] = useState<SignInProgress>({});
  const props: StepProps = {
    methods: step.methods.filter((method) => method !== 'passkey' || supportsPasskeys()),
    onCode: (code) => signIn.submitCode(step, code).then(setProgress),
    onPasskey: () => signIn.usePasskey(step).then(setProgress),
    onRestart,
  };
  return (
    <div class="factor-step">
      {!recoveryCodes && (step.enroll ? <Enrollment {...props} beginTotp={() => signIn.beginTotp(step)} /> : <Verification {...props} />)}
      {recoveryCodes && (
        <Panel>
          <h1>{t('factor.recovery.title')}</h1>
          <RecoveryCodes codes={recoveryCodes} />
          <StepButton action="codes-saved" label={t('factor.recovery.saved')} run={() => signIn.finish()} />
        </Panel>
      )}
    </div>
  );
}
