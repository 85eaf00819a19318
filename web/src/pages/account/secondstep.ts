// The second step of a sign-in: verify a factor, or enroll one if the policy requires it.

import { t } from '../../ui/i18n';
import type { Key } from '../../ui/i18n';
import { h } from '../../ui/dom';
import type { Child } from '../../ui/dom';
import { problemBox } from '../../ui/parts';
import type { Account } from '../../lib/account/account';
import { actionButton, codeForm, recoveryCodeList, showPanel, totpKey } from './factorparts';
import type { FactorMethod, SecondFactorStep, SignInProgress } from '../../lib/account/pending';
import { SignIn } from '../../lib/account/signin';
import { supportsPasskeys } from '../../lib/account/webauthn';

/** Returns the step with its heading. The account's state reports success; `restart` is called if the user goes back. */
export function secondFactorStep(account: Account, step: SecondFactorStep, restart: () => void): HTMLElement {
  const signIn = new SignIn(account);
  const element = h('div', { class: 'factor-step' });
  const problem = problemBox();
  const methods = step.methods.filter((method) => method !== 'passkey' || supportsPasskeys());

  const button = (label: Key, action: string, kind: string, run: () => Promise<void> | void): HTMLElement => actionButton(label, action, kind, run, problem.show);
  const link = (label: Key, action: string, click: () => void): HTMLElement => h('button', { class: 'factor-link', type: 'button', data: { action }, on: { click } }, t(label));
  const show = (title: Key, ...children: Child[]): void => {
    problem.show('');
    showPanel(element, h('h1', {}, t(title)), ...children);
  };
  const advance = ({ recoveryCodes }: SignInProgress): void => {
    if (!recoveryCodes) return;
    show('factor.recovery.title', ...recoveryCodeList(recoveryCodes), problem.element, button('factor.recovery.saved', 'codes-saved', 'primary large', () => signIn.finish()));
  };
  const submitCode = async (code: string): Promise<void> => advance(await signIn.submitCode(step, code));
  const usePasskey = async (): Promise<void> => advance(await signIn.usePasskey(step));
  const links = (...children: Child[]): HTMLElement => h('div', { class: 'factor-links' }, ...children, link('factor.restart', 'restart', restart));

  const showVerification = (method: FactorMethod): void => {
    const body = method === 'passkey'
      ? [h('p', {}, t('factor.passkey.text')), problem.element, button('factor.use.passkey', 'passkey', 'primary large', usePasskey)]
      : [codeForm(method, submitCode)];
    show('factor.title', ...body, links(...methods.filter((other) => other !== method).map((other) => link(`factor.use.${other}`, `use-${other}`, () => showVerification(other)))));
  };
  const showTotpEnrollment = async (): Promise<void> => {
    show('factor.totp.title', totpKey(await signIn.beginTotp(step)), codeForm('totp', submitCode), links(link('factor.other', 'other-method', showEnrollment)));
  };
  const showEnrollment = (): void => show('factor.enroll.title', h('p', {}, t('factor.enroll.text')), problem.element,
    button('factor.totp.add', 'add-totp', 'primary large', showTotpEnrollment),
    methods.includes('passkey') && button('factor.passkey.add', 'add-passkey', 'large', usePasskey), links());

  if (step.enroll) showEnrollment();
  else showVerification(methods[0] ?? 'recovery');
  return element;
}

/** The button for a passwordless sign-in, or null if the browser has no passkeys. */
export function passkeySignIn(account: Account): HTMLElement | null {
  if (!supportsPasskeys()) return null;
  const problem = problemBox();
  const run = async (): Promise<void> => void await new SignIn(account).withPasskey();
  return h('div', { class: 'stack factor-passwordless' }, actionButton('factor.passkey.signIn', 'passkey-sign-in', 'large', run, problem.show), problem.element);
}
