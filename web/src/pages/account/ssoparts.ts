// Single sign-on on the sign-in page and the account page.

import { failureOf } from '../../lib/api';
import { t } from '../../ui/i18n';
import { remember } from '../../lib/settings';
import { h, setText } from '../../ui/dom';
import { problemBox } from '../../ui/parts';
import type { Account } from '../../lib/account/account';
import { actionButton } from './factorparts';
import type { Field } from './form';
import type { SecondFactorStep } from '../../lib/account/pending';
import { hasProviderResponse, SingleSignOn } from '../../lib/account/sso';
import type { SignInProvider } from '../../lib/account/sso';

const lookupDelayMs = 300;

export interface PasswordForm { readonly element: HTMLFormElement; readonly email: Field; readonly password: Field }

/** Adds the provider of the typed address to a sign-in form, and finishes a sign-in that returns from one. */
export function addSingleSignOn(account: Account, { element: form, email, password }: PasswordForm, showSecondFactor: (step: SecondFactorStep) => void): void {
  const sso = new SingleSignOn(account);
  const problem = problemBox();
  const submit = form.querySelector<HTMLElement>('[type=submit]')!;
  const button = actionButton('sso.continue', 'sso-sign-in', 'primary large', () => {
    remember('email', email.value.trim());
    return sso.signIn(email.value.trim());
  }, problem.show);
  const usePassword = h('button', { class: 'factor-link', type: 'button', data: { action: 'use-password' }, on: { click: () => { showPassword(true); password.input.focus(); } } }, t('sso.administrator'));
  email.element.after(problem.element, button, usePassword);

  const showPassword = (shown: boolean): void => {
    password.element.hidden = submit.hidden = !shown;
    usePassword.hidden = shown;
  };
  const showProvider = (provider: SignInProvider | null): void => {
    button.hidden = !provider;
    submit.classList.toggle('primary', !provider);
    if (provider) setText(button, t('sso.continue', { name: provider.name }));
    showPassword(!provider?.required || password.value !== '' || document.activeElement === password.input);
  };
  const lookUp = async (): Promise<SignInProvider | null> => {
    const typed = email.value;
    const provider = typed !== '' && email.input.checkValidity() ? await sso.findProvider(typed).catch(() => null) : null; // the password form reports an outage
    if (typed === email.value) showProvider(provider);
    return provider;
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  email.input.addEventListener('input', () => {
    clearTimeout(timer);
    timer = setTimeout(() => void lookUp(), lookupDelayMs);
  });
  email.input.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.isComposing || password.value !== '') return;
    event.preventDefault();
    void lookUp().then((provider) => (provider ? button.click() : form.requestSubmit()));
  });
  showProvider(null);
  // With a remembered address, the page has put the focus in the password field.
  void lookUp().then((provider) => {
    if (!provider || button.hidden || password.value !== '' || document.activeElement !== password.input) return;
    button.focus();
    showProvider(provider);
  });

  if (!hasProviderResponse()) return;
  const status = h('p', { class: 'enter-note', role: 'status' }, h('span', { class: 'spinner' }), h('span', {}, t('sso.finishing')));
  form.prepend(status);
  sso.resume()
    .then((result) => result?.secondFactor && showSecondFactor(result.secondFactor), (e: unknown) => problem.show(failureOf(e).code))
    .finally(() => status.remove());
}

/** Returns the section that links the signed-in account. It stays hidden if the account has no provider, and hides `passwordSection` if it has no password. */
export function singleSignOnSection(account: Account, email: string, passwordSection: HTMLElement): HTMLElement {
  const sso = new SingleSignOn(account);
  const problem = problemBox();
  const element = h('section', { class: 'card stack', hidden: true, data: { section: 'sso' } });
  const load = async (): Promise<void> => {
    await sso.resume().catch((e: unknown) => problem.show(failureOf(e).code));
    const provider = await sso.findProvider(email);
    if (!provider) return;
    const { links, hasPassword } = await sso.listLinks();
    passwordSection.hidden = !hasPassword;
    const linked = links.some(({ issuer }) => issuer === provider.issuer);
    element.replaceChildren(h('h2', {}, t('sso.title')), h('p', { class: 'help' }, t(linked ? 'sso.linked' : 'sso.notLinked', { name: provider.name })), problem.element);
    if (!linked) element.append(h('div', {}, actionButton('sso.link', 'sso-link', '', () => sso.link(), problem.show)));
    element.hidden = false;
  };
  load().catch(() => undefined); // the list of devices reports an outage
  return element;
}
