// The management of the signed-in user's second factors, in the client and the console.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import { OwnFactors } from '../../../lib/account/factors';
import type { Factor, FactorList } from '../../../lib/account/factors';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { failureOf } from '../../../lib/api';
import { Button } from '../../../ui/components/button';
import { ErrorNotice, Loading } from '../../../ui/components/feedback';
import { Form } from '../../../ui/components/form';
import { useAction } from '../../../ui/components/query';
import { t } from '../../../ui/text/account';
import { HiddenUsername, RequiredField } from '../form';
import { useInitialLoad } from '../initialload';
import { FactorOverview, describeFactor } from './overview';
import { CodeForm, Panel, RecoveryCodes, TotpKey } from './parts';

type Change = () => Promise<void>;

type Step =
  | { readonly kind: 'overview' | 'replaceCodes' }
  | { readonly kind: 'remove'; readonly factor: Factor }
  | { readonly kind: 'totp'; readonly enrollment: TotpEnrollment }
  | { readonly kind: 'codes'; readonly codes: readonly string[] }
  | { readonly kind: 'reauthenticate'; readonly change: Change };

function Question({ text, label, busy, onConfirm, onCancel }: { text: string; label: string; busy: boolean; onConfirm: () => void; onCancel: () => void }): VNode {
  return (
    <>
      <p role="alert">{text}</p>
      <div class="factor-actions">
        <Button small action="cancel-factor" onClick={onCancel}>{t('factor.cancel')}</Button>
        <Button small variant="danger" action="confirm-factor" busy={busy} onClick={onConfirm}>{label}</Button>
      </div>
    </>
  );
}

function ReauthenticationForm({ email, buttons, onPassword }: { email: string; buttons: VNode; onPassword: (password: string) => Promise<void> }): VNode {
  const [password, setPassword] = useState('');
  return (
    <Form validate submitLabel={t('factor.continue')} buttons={buttons} onSubmit={() => onPassword(password)}>
      <HiddenUsername email={email} />
      <RequiredField name="factor-password" label={t('account.password')} help={t('factor.reauthenticate')} autocomplete="current-password" value={password} onChange={setPassword} />
    </Form>
  );
}

function FactorEditor({ api, email, initialList }: { api: OwnFactors; email: string; initialList: FactorList }): VNode {
  const [list, setList] = useState(initialList);
  const [step, setStep] = useState<Step>(); // undefined is the overview before any step, which leaves the focus alone
  const { busy, error, run, clearError } = useAction();

  const showStep = (next: Step): void => {
    clearError();
    setStep(next);
  };
  const reloadOverview = async (): Promise<void> => {
    setList(await api.list());
    showStep({ kind: 'overview' });
  };
  const finishChange = async (codes: readonly string[]): Promise<void> => (codes.length > 0 ? showStep({ kind: 'codes', codes }) : reloadOverview());
  /** Asks for the password if the sign-in is too old for the change. */
  const applyChange = (change: Change): void => void run(() => change().catch((reason: unknown) => {
    if (failureOf(reason).code !== 'reauthentication_required' || !list.hasPassword) throw reason;
    showStep({ kind: 'reauthenticate', change });
  }));
  const leaveStep = (): void => void run(reloadOverview);
  const cancelButton = <Button action="cancel-factor" onClick={leaveStep}>{t('factor.cancel')}</Button>;

  const kind = step?.kind ?? 'overview';
  return (
    <>
      <Panel key={kind} takesFocus={step !== undefined}>
        {kind === 'overview' && (
          <FactorOverview list={list} busy={busy}
            onAddTotp={() => applyChange(async () => showStep({ kind: 'totp', enrollment: await api.beginTotp() }))}
            onAddPasskey={() => applyChange(() => api.addPasskey().then(finishChange))}
            onRemove={(factor) => showStep({ kind: 'remove', factor })}
            onReplaceCodes={() => showStep({ kind: 'replaceCodes' })} />
        )}
        {step?.kind === 'remove' && (
          <Question text={t(list.factors.length === 1 ? 'factor.remove.last' : 'factor.remove.ask', { name: describeFactor(step.factor) })} label={t('factor.remove')}
            busy={busy} onCancel={leaveStep} onConfirm={() => applyChange(() => api.remove(step.factor.id).then(reloadOverview))} />
        )}
        {step?.kind === 'replaceCodes' && (
          <Question text={t('factor.recovery.replace.ask')} label={t('factor.recovery.replace')}
            busy={busy} onCancel={leaveStep} onConfirm={() => applyChange(() => api.replaceRecoveryCodes().then(finishChange))} />
        )}
        {step?.kind === 'totp' && (
          <>
            {list.factors.some((factor) => factor.kind === 'totp') && <p>{t('factor.totp.replace.text')}</p>}
            <TotpKey enrollment={step.enrollment} />
            <CodeForm method="totp" buttons={cancelButton} onCode={(code) => api.addTotp(step.enrollment, code).then(finishChange)} />
          </>
        )}
        {step?.kind === 'codes' && (
          <>
            <h3>{t('factor.recovery.title')}</h3>
            <RecoveryCodes codes={step.codes} />
            <div class="factor-actions"><Button small variant="primary" action="codes-saved" busy={busy} onClick={leaveStep}>{t('factor.recovery.saved')}</Button></div>
          </>
        )}
        {step?.kind === 'reauthenticate' && <ReauthenticationForm email={email} buttons={cancelButton} onPassword={(password) => api.reauthenticate(password).then(step.change)} />}
      </Panel>
      <ErrorNotice error={error} />
    </>
  );
}

/** The content of a section, without a heading. */
export function FactorSettings({ account }: { account: Account }): VNode {
  const api = new OwnFactors(account);
  const { data, error, retry } = useInitialLoad(() => api.list());
  return (
    <div class="stack factors">
      {data ? <FactorEditor api={api} email={account.state.user?.email ?? ''} initialList={data} /> : !error && <Loading />}
      <ErrorNotice error={error} onRetry={retry} />
    </div>
  );
}
