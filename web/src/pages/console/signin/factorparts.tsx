// Parts that sign-in and the management of one's own second factors share.

import type { VNode } from 'preact';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { Button, CopyValue, TextField, saveFile } from '../ui';
import type { Binding } from '../ui';
import { t } from './text';

export function TotpKey({ enrollment: { qrCode, secret } }: { enrollment: TotpEnrollment }): VNode {
  return <><p>{t('scan')}</p><img class="qr-code" src={qrCode} alt={t('qrCode')} /><CopyValue value={secret} /></>;
}

export function CodeField({ method, ...binding }: Binding<string> & { method: 'totp' | 'recovery' }): VNode {
  return <TextField label={t(`code.${method}`)} autocomplete={method === 'totp' ? 'one-time-code' : 'off'} required {...binding} />;
}

export function RecoveryCodes({ codes }: { codes: readonly string[] }): VNode {
  const save = (): void => saveFile('sotto-recovery-codes.txt', new Blob([`${codes.join('\n')}\n`], { type: 'text/plain' }));
  return (
    <>
      <p>{t('recoveryText')}</p>
      <pre class="recovery-codes">{codes.join('\n')}</pre>
      <div><Button small action="download-codes" onClick={save}>{t('download')}</Button></div>
    </>
  );
}
