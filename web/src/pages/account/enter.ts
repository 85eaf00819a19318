// Ways in: sign in, sign up, and a new password for who has forgotten his.

import type { App } from '../meeting/app';
import { Failure, failureOf } from '../../lib/api';
import { t } from '../../ui/i18n';
import type { Key } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { preference, remember } from '../../lib/settings';
import { link } from './corner';
import { field, focusFirst, form } from './form';
import type { Field } from './form';
import type { Page } from './pages';
import type { SignInProgress } from '../../lib/account/pending';
import { passkeySignIn, secondFactorStep } from './secondstep';
import { SignIn } from '../../lib/account/signin';
import { addSingleSignOn } from './ssoparts';

const address = (value: string) => field('email', { label: 'account.email', autocomplete: 'username', type: 'email', value });

/** The query stays: it says where one wanted to go. */
const to = (app: App, path: string, label: Key) => link(app, path + location.search, '', t(label));

function page(title: Key, fields: readonly Field[], lead: HTMLElement | null, body: HTMLElement, ...below: HTMLElement[]): Page {
  const element = h('div', { class: 'card enter' }, h('h1', {}, t(title)), lead, body, h('p', { class: 'enter-below' }, ...below));
  return { title, element, shown: () => focusFirst(fields) };
}

/** Signs in, and shows the second step in the page's card if the account needs one. */
async function submitPassword(app: App, { element }: Page, email: string, password: string): Promise<void> {
  showProgress(app, element, await new SignIn(app.account).withPassword(email, password));
}

/** Shows the second step of a sign-in, if it has one, in place of the content of a card. */
export function showProgress(app: App, card: HTMLElement, { secondFactor }: SignInProgress): void {
  const restart = (): void => {
    const fresh = signInPage(app);
    card.replaceWith(fresh.element);
    fresh.shown?.();
  };
  if (secondFactor) card.replaceChildren(secondFactorStep(app.account, secondFactor, restart));
}

export function signInPage(app: App): Page {
  const email = address(preference('email'));
  const password = field('password', { label: 'account.password', autocomplete: 'current-password' });
  const fields = [email, password];
  const { ended } = app.account.state;
  const run = async (): Promise<void> => {
    await submitPassword(app, shown, email.value.trim(), password.value);
    remember('email', email.value.trim());
  };
  const passwordForm = form({ fields, submit: 'account.signIn', run });
  addSingleSignOn(app.account, { element: passwordForm, email, password }, (secondFactor) => showProgress(app, shown.element, { secondFactor }));
  const methods = h('div', {}, passwordForm, passkeySignIn(app.account));
  const shown = page('account.signIn', fields, ended ? note(`account.ended.${ended}`) : null, methods,
    to(app, '/sign-up', 'account.signUp'), to(app, '/reset-password', 'account.forgot'));
  return shown;
}

export function signUpPage(app: App): Page {
  const invited = new URLSearchParams(location.hash.slice(1));
  const email = address(invited.get('email') ?? '');
  const name = field('name', { label: 'start.name', autocomplete: 'name', value: app.state.name });
  const password = field('password', { label: 'account.password', autocomplete: 'new-password', help: 'account.password.help' });
  const code = field('code', { label: 'account.invitation', autocomplete: 'off', value: invited.get('code') ?? '' });
  const fields = [name, email, password, code];
  code.element.hidden = code.value === '';
  // What an organisation wants of who signs up is known by the address.
  let asked = '';
  const root = invited.get('root');
  const ask = async () => {
    if (root) await app.account.do.invited(root, invited.get('domain') ?? '');
    const now = email.value.trim();
    if (now === asked || !email.input.checkValidity() || now === '') return;
    const { signUp } = await app.account.do.organisation(now).catch((e: unknown) => {
      throw failureOf(e).code === 'not_found' ? new Failure('no_organisation') : e;
    });
    asked = now;
    code.element.hidden = signUp === 'open';
    if (signUp !== 'open') code.ask(`account.${signUp}`, `account.${signUp}.help`);
  };
  email.input.addEventListener('change', () => void ask().catch(() => {})); // said when the form is sent
  const run = async (): Promise<void> => {
    await ask();
    const wanted = !code.element.hidden;
    if (wanted && code.value.trim() === '') {
      code.bad(t('account.missing'));
      return code.input.focus();
    }
    const who = { email: email.value.trim(), name: name.value.trim(), password: password.value, code: wanted ? code.value.trim() : '' };
    await app.account.do.signUp(who).catch((e: unknown) => {
      if (failureOf(e).code === 'second_factor_required') return submitPassword(app, shown, who.email, who.password); // the account exists now
      throw failureOf(e).code === 'conflict' ? new Failure('account_exists') : e;
    });
    remember('email', who.email);
  };
  void ask().catch(() => {});
  const shown = page('account.signUp', fields, null, form({ fields, submit: 'account.signUp.do', run }), to(app, '/sign-in', 'account.have'));
  return shown;
}

export function resetPage(app: App): Page {
  const email = address(preference('email'));
  const code = field('code', { label: 'account.reset', autocomplete: 'off' });
  const password = field('new-password', { label: 'account.password.new', autocomplete: 'new-password', help: 'account.password.help' });
  const fields = [email, code, password];
  const run = async (): Promise<void> => {
    await app.account.do.resetPassword(email.value.trim(), code.value.trim(), password.value);
    await submitPassword(app, shown, email.value.trim(), password.value);
  };
  const shown = page('account.reset.title', fields, note('account.reset.text'), form({ fields, submit: 'account.reset.do', run }), to(app, '/sign-in', 'account.signIn'));
  return shown;
}

function note(key: Key): HTMLElement {
  return h('p', { class: 'enter-note' }, icon('info'), h('span', {}, t(key)));
}
