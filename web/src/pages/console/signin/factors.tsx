// The signed-in user's own second factors.

import type { VNode } from 'preact';
import { OwnFactors } from '../../../lib/account/factors';
import type { FactorList } from '../../../lib/account/factors';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { failureOf } from '../../../lib/api';
import { account } from '../session';
import {
  Button, DataTable, Dialog, FormDialog, TextField, common, confirmAction, formatDate, formatDateTime, missing, openDialog, useForm, useQuery,
} from '../ui';
import type { Query } from '../ui';
import { CodeField, RecoveryCodes, TotpKey } from './factorparts';
import { t } from './text';

const factors = new OwnFactors(account);

export function useOwnFactors(): Query<FactorList> {
  return useQuery(() => factors.list());
}

function showRecoveryCodes(codes: readonly string[]): void {
  if (codes.length > 0) openDialog(<Dialog title={t('recoveryTitle')}><RecoveryCodes codes={codes} /></Dialog>);
}

function PasswordDialog({ then }: { then: () => Promise<void> }): VNode {
  const form = useForm({ password: '' });
  return (
    <FormDialog title={t('reauthenticate')} submitLabel={t('continue')} onSubmit={() => factors.reauthenticate(form.values.password).then(then)}>
      <TextField label={t('password')} type="password" autocomplete="current-password" required {...form.bind('password')} />
    </FormDialog>
  );
}

function TotpDialog({ enrollment }: { enrollment: TotpEnrollment }): VNode {
  const form = useForm({ code: '' });
  return (
    <FormDialog title={t('addTotp')} submitLabel={t('verify')} onSubmit={() => factors.addTotp(enrollment, form.values.code.trim()).then(showRecoveryCodes)}>
      <TotpKey enrollment={enrollment} />
      <CodeField method="totp" {...form.bind('code')} />
    </FormDialog>
  );
}

export function FactorSettings({ list }: { list: FactorList }): VNode {
  /** Returns a function that makes a change, and asks for the password if the sign-in is too old for that. */
  const guard = (change: () => Promise<void>) => (): Promise<void> => change().catch((error: unknown) => {
    if (failureOf(error).code !== 'reauthentication_required' || !list.hasPassword) throw error;
    openDialog(<PasswordDialog then={change} />);
  });
  const addTotp = guard(async () => openDialog(<TotpDialog enrollment={await factors.beginTotp()} />));
  const addPasskey = guard(() => factors.addPasskey().then(showRecoveryCodes));
  const remove = (id: string): void => confirmAction({ title: t('removeTitle'), message: t('removeText'), label: common('remove'), run: guard(() => factors.remove(id)) });
  const replaceCodes = (): void => confirmAction({
    title: t('replaceTitle'), message: t('replaceText'), label: t('continue'), run: guard(() => factors.replaceRecoveryCodes().then(showRecoveryCodes)),
  });
  const enabled = list.factors.length > 0;
  return (
    <>
      {enabled && (
        <DataTable label={t('twoStep')} rows={list.factors} rowKey={({ id }) => id} empty={t('noFactors')}
          columns={[
            { header: t('method'), cell: ({ kind }) => t(`factor.${kind}`) },
            { header: common('name'), cell: ({ name, host }) => [name, host].filter(Boolean).join(' · ') || missing },
            { header: t('added'), kind: 'nowrap', cell: ({ created }) => formatDate(created) },
            { header: t('lastUsed'), kind: 'nowrap', cell: ({ used }) => formatDateTime(used) },
          ]}
          actions={({ id }) => <Button small variant="danger" action="remove" onClick={() => remove(id)}>{common('remove')}</Button>} />
      )}
      <div class="row">
        {!list.factors.some(({ kind }) => kind === 'totp') && <Button variant={enabled ? undefined : 'primary'} action="add-totp" onClick={addTotp}>{t('addTotp')}</Button>}
        {supportsPasskeys() && <Button action="add-passkey" onClick={addPasskey}>{t('addPasskey')}</Button>}
        {enabled && <Button action="replace-codes" onClick={replaceCodes}>{t('replaceCodes', { count: list.recoveryCodes })}</Button>}
      </div>
    </>
  );
}
