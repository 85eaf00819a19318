// The parts that the second step of a sign-in and the factor settings share.

import './factors.css';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TotpEnrollment } from '../../../lib/account/signinservice';
import { Failure, failureOf } from '../../../lib/api';
import { Button } from '../../../ui/components/button';
import { Form } from '../../../ui/components/form';
import type { FormProps } from '../../../ui/components/form';
import { t } from '../../../ui/text/account';
import { RequiredField } from '../form';

/** One step of a flow. Its field, or else its first button, gets the focus when it is mounted. */
export function Panel({ takesFocus = true, children }: { takesFocus?: boolean; children: ComponentChildren }): VNode {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const control = element.current?.querySelector<HTMLElement>('input:not([hidden])') ?? element.current?.querySelector('button');
    if (takesFocus) control?.focus({ preventScroll: true });
  }, []);
  return <div ref={element} class="stack factor-panel">{children}</div>;
}

/** A button that looks like a link in text. */
export function TextButton({ action, onClick, children }: { action: string; onClick: () => void; children: ComponentChildren }): VNode {
  return <button type="button" class="factor-link" data-action={action} onClick={onClick}>{children}</button>;
}

function CopyButton({ action, text }: { action: string; text: string }): VNode {
  const [copied, setCopied] = useState(false);
  const copyText = (): void => void navigator.clipboard.writeText(text).then(() => setCopied(true), () => setCopied(false));
  return <Button small action={action} onClick={copyText}>{t(copied ? 'factor.recovery.copied' : 'factor.recovery.copy')}</Button>;
}

interface CodeFormProps extends Pick<FormProps, 'submit' | 'buttons'> {
  readonly method: 'totp' | 'recovery';
  readonly onCode: (code: string) => Promise<void>;
}

/** Asks for a TOTP code or a recovery code. A refused code is selected, so that typing replaces it. */
export function CodeForm({ method, onCode, ...form }: CodeFormProps): VNode {
  const [code, setCode] = useState('');
  const input = useRef<HTMLInputElement>(null);
  const submitCode = (): Promise<void> => onCode(code.trim()).catch((error: unknown) => {
    input.current?.focus();
    input.current?.select();
    throw method === 'recovery' && failureOf(error).code === 'code_wrong' ? new Failure('recovery_code_wrong') : error;
  });
  return (
    <Form {...form} validate submitLabel={t('factor.verify')} onSubmit={submitCode}>
      <RequiredField ref={input} name={`${method}-code`} label={t(`factor.${method}.code`)} help={t(`factor.${method}.code.help`)} value={code} onChange={setCode}
        {...method === 'totp' && { autocomplete: 'one-time-code', inputMode: 'numeric' }} />
    </Form>
  );
}

/** Shows a new TOTP key as text and as a QR code, whose link opens the authenticator app on a phone. */
export function TotpKey({ enrollment: { qrCode, secret, uri } }: { enrollment: TotpEnrollment }): VNode {
  return (
    <div class="factor-key">
      <p>{t('factor.totp.scan')}</p>
      <a href={uri}><img src={qrCode} alt={t('factor.totp.qr')} /></a>
      <p class="help">{t('factor.totp.manual')}</p>
      <div class="factor-secret"><code data-secret={secret}>{secret.replace(/(.{4})(?=.)/g, '$1 ')}</code><CopyButton action="copy-key" text={secret} /></div>
    </div>
  );
}

export function RecoveryCodes({ codes }: { codes: readonly string[] }): VNode {
  const text = `${codes.join('\n')}\n`;
  return (
    <>
      <p>{t('factor.recovery.text')}</p>
      <ul class="factor-codes">{codes.map((code) => <li key={code}>{code}</li>)}</ul>
      <div class="factor-actions">
        <CopyButton action="copy-codes" text={text} />
        <a class="button small" href={`data:text/plain,${encodeURIComponent(text)}`} download="sotto-recovery-codes.txt" data-action="download-codes">{t('factor.recovery.download')}</a>
      </div>
    </>
  );
}
