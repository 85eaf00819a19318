// The parts that the sign-in page and the account page share for second factors.

import { failureOf } from '../../lib/api';
import { raw, t } from '../../ui/i18n';
import type { Key } from '../../ui/i18n';
import { h, setText } from '../../ui/dom';
import type { Child } from '../../ui/dom';
import { field, form } from './form';
import type { TotpEnrollment } from '../../lib/account/signinservice';

/** A button that runs one action at a time, and reports the code of a failure, or '' at the start. */
export function actionButton(label: Key, action: string, kind: string, run: () => Promise<void> | void, report: (code: string) => void = () => {}): HTMLButtonElement {
  const click = async (): Promise<void> => {
    if (button.hasAttribute('aria-busy')) return;
    button.setAttribute('aria-busy', 'true');
    report('');
    try {
      await run();
    } catch (error) {
      report(failureOf(error).code);
    } finally {
      button.removeAttribute('aria-busy');
    }
  };
  const button = h('button', { class: `button ${kind}`, type: 'button', data: { action }, on: { click: () => void click() } }, t(label));
  return button;
}

/** A form for a TOTP code or a recovery code. */
export function codeForm(method: 'totp' | 'recovery', submit: (code: string) => Promise<void>, small = false): HTMLFormElement {
  const code = field(`${method}-code`, { label: `factor.${method}.code`, help: `factor.${method}.code.help`, autocomplete: 'off' });
  if (method === 'totp') Object.assign(code.input, { autocomplete: 'one-time-code', inputMode: 'numeric' });
  const run = (): Promise<void> => submit(code.value.trim()).catch((error: unknown) => {
    code.input.focus();
    code.input.select();
    throw error;
  });
  return form({ fields: [code], submit: 'factor.verify', small, run });
}

/** Shows a new TOTP key as a QR code and as text. */
export function totpKey({ qrCode, secret, uri }: TotpEnrollment): HTMLElement {
  const image = Object.assign(h('img'), { src: qrCode, alt: t('factor.totp.qr') });
  return h('div', { class: 'factor-key' },
    h('p', {}, t('factor.totp.scan')),
    h('a', { href: uri }, image), // opens the app on a phone
    h('p', { class: 'help' }, t('factor.totp.manual')),
    h('code', { data: { secret } }, raw(secret.replace(/(.{4})(?=.)/g, '$1 '))));
}

/** Shows recovery codes with the means to save them. */
export function recoveryCodeList(codes: readonly string[]): Child[] {
  const text = `${codes.join('\n')}\n`;
  const copy = actionButton('factor.recovery.copy', 'copy-codes', 'small', async () => {
    await navigator.clipboard.writeText(text);
    setText(copy, t('factor.recovery.copied'));
  });
  const href = `data:text/plain,${encodeURIComponent(text)}`;
  return [
    h('p', {}, t('factor.recovery.text')),
    h('ul', { class: 'factor-codes' }, ...codes.map((code) => h('li', {}, raw(code)))),
    h('div', { class: 'factor-actions' }, copy,
      h('a', { class: 'button small', href, download: 'sotto-recovery-codes.txt', data: { action: 'download-codes' } }, t('factor.recovery.download'))),
  ];
}

/** Replaces the content of a container and moves the focus into it. */
export function showPanel(container: HTMLElement, ...children: Child[]): void {
  container.replaceChildren(h('div', { class: 'stack factor-panel' }, ...children));
  queueMicrotask(() => container.querySelector<HTMLElement>('input:not([hidden]), button')?.focus({ preventScroll: true }));
}
