// The consent page of the authorization code flow, and the page of the device flow.

import { failureOf } from '../../lib/api';
import type { App } from '../meeting/app';
import { raw, t } from '../../ui/i18n';
import type { Key } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { problemBox } from '../../ui/parts';
import { field, focusFirst, form } from './form';
import { describeScope, fetchPrompt, restoreFragment, saveFragment, sendDecision } from './oauth';
import type { ConsentPrompt, ConsentRequest } from './oauth';
import type { Page } from './pages';
import './oauth.css';

/** Shows the sign-in page, which leads back to this page and its request. */
export function signInForConsent(app: App): void {
  saveFragment();
  history.replaceState(null, '', `/sign-in?to=${encodeURIComponent(location.pathname)}`);
  void app.open();
}

export function consentPage(app: App): Page {
  restoreFragment();
  const card = h('div', { class: 'card stack consent' });
  const request = { query: location.hash.slice(1) };
  const problem = problemBox();
  const load = async (): Promise<void> => {
    try {
      if (request.query) showPrompt(app, card, request, await fetchPrompt(app.account, request));
      else problem.show('oauth_request');
    } catch (e) {
      problem.show(failureOf(e).code);
    }
  };
  card.append(h('h1', {}, t('oauth.title')), problem.element);
  return { title: 'oauth.title', element: card, shown: () => void load() };
}

export function devicePage(app: App): Page {
  restoreFragment();
  const card = h('div', { class: 'card stack consent' });
  const linked = new URLSearchParams(location.hash.slice(1)).get('user_code') ?? '';
  const code = field('user-code', { label: 'oauth.device.code', autocomplete: 'off', help: 'oauth.device.help', value: linked });
  code.input.maxLength = 32;
  code.input.setAttribute('autocapitalize', 'characters');
  const run = async (): Promise<void> => {
    const request = { userCode: code.value };
    showPrompt(app, card, request, await fetchPrompt(app.account, request));
  };
  card.append(h('h1', {}, t('oauth.device.title')), form({ fields: [code], submit: 'oauth.device.continue', run }));
  return { title: 'oauth.device.title', element: card, shown: () => focusFirst([code]) };
}

/** Replaces the card's content. The heading takes the focus, so that no key press approves by accident. */
function showStep(card: HTMLElement, heading: HTMLElement, ...body: (HTMLElement | null)[]): void {
  card.replaceChildren(heading, ...body.filter((element) => element !== null));
  heading.tabIndex = -1;
  heading.focus();
}

function showPrompt(app: App, card: HTMLElement, request: ConsentRequest, prompt: ConsentPrompt): void {
  const { name, ownerEmail, scopes, redirectHost, userCode, error } = prompt;
  const problem = problemBox();
  let isBusy = false;
  const decide = async (approve: boolean): Promise<void> => {
    if (isBusy) return;
    isBusy = true;
    try {
      const redirect = await sendDecision(app.account, request, approve);
      if (redirect) location.replace(redirect);
      // Also visible if the redirect opens a native application.
      showStep(card, h('h1', {}, t(approve ? 'oauth.approved' : 'oauth.denied', { name })), h('p', {}, t(redirect ? 'oauth.close' : 'oauth.device.return')));
    } catch (e) {
      problem.show(failureOf(e).code);
    } finally {
      isBusy = false;
    }
  };
  const button = (label: Key, approve: boolean): HTMLElement => h('button', {
    class: approve ? 'button primary' : 'button', type: 'button', data: { action: approve ? 'approve' : 'deny' }, on: { click: () => void decide(approve) },
  }, t(label));
  if (error) {
    problem.say(t('oauth.invalid', { name }), raw(error));
    showStep(card, h('h1', {}, t('oauth.title')), problem.element, h('div', { class: 'row end' }, button('oauth.return', false)));
    return;
  }
  const fact = (label: Key, value: string | undefined): HTMLElement | null => (value ? h('div', {}, h('dt', {}, t(label)), h('dd', {}, raw(value))) : null);
  showStep(card, h('h1', {}, t('oauth.ask', { name })),
    userCode ? h('p', { class: 'consent-code' }, raw(userCode)) : null,
    userCode ? h('p', { class: 'consent-warning' }, icon('warning'), h('span', {}, t('oauth.device.warning'))) : null,
    h('p', {}, t('oauth.scopes')),
    h('ul', { class: 'consent-scopes' }, ...scopes.map((scope) => h('li', { data: { scope } }, icon('check'), h('span', {}, describeScope(scope))))),
    h('dl', { class: 'consent-facts' }, fact('oauth.account', app.account.state.user?.email),
      fact('oauth.owner', ownerEmail || t('oauth.owner.operator')), fact('oauth.redirect', redirectHost)),
    h('p', { class: 'help' }, t('oauth.revocable')),
    problem.element,
    h('div', { class: 'row end' }, button('oauth.deny', false), button('oauth.approve', true)));
}
