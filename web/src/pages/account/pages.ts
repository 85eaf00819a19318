// The pages of the account: which one is shown depends on the address and on who is
// signed in.

import type { App } from '../meeting/app';
import { raw, t } from '../../ui/i18n';
import type { Key } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { pageHead, problemBox } from '../../ui/parts';
import type { View } from '../../ui/view';
import { consentPage, devicePage, signInForConsent } from './consent';
import { corner } from './corner';
import { resetPage, signInPage, signUpPage } from './enter';

/** One of the pages: what is below its head. */
export interface Page { title: Key; element: HTMLElement; shown?(): void }

export function accountView(app: App): View {
  const body = h('main', { class: 'account-body' });
  const element = h('div', { class: 'page account' }, pageHead(app, corner(app)), body);
  const { store } = app.account;
  let drawn = '';
  let drawnFragment = '';

  const draw = () => {
    const { service, user, changed } = store.get();
    const { page } = app.state;
    const isConsent = page === 'consent' || page === 'device';
    const now = changed ? 'changed' : user ? (isConsent ? page : 'mine') : service === 'unknown' ? '' : service === 'none' ? 'none' : page === 'mine' ? 'sign-in' : page;
    if (now === 'consent' || now === 'device') {
      if (!user) return signInForConsent(app);
      if (drawnFragment !== location.hash) drawn = ''; // another request
    }
    if (now === drawn) return;
    const before = drawn;
    drawn = now;
    if (now === 'mine' && page !== 'mine' && before !== '') return app.signedIn();
    if (now === '') return;
    if (now === 'mine') { // not part of the first load
      void import('./mine').then(({ mine }) => mine, () => unloadedPage).then((create) => { if (drawn === now) showPage(create(app)); });
      return;
    }
    showPage(now === 'changed' ? changedPage(app) : now === 'none' ? nonePage()
      : now === 'consent' ? consentPage(app) : now === 'device' ? devicePage(app)
      : now === 'sign-up' ? signUpPage(app) : now === 'reset' ? resetPage(app) : signInPage(app));
  };

  const showPage = (shown: Page) => {
    document.title = `${t(shown.title)} · ${t('app.name')}`;
    drawnFragment = location.hash;
    body.replaceChildren(shown.element);
    shown.shown?.();
    if (drawn === 'mine' || drawn === 'sign-in') void import('./confirmation').then(({ showConfirmation }) => showConfirmation(app, shown.element), () => undefined);
  };

  const stop = store.subscribe(draw);
  return {
    element,
    update: draw,
    close() {
      stop();
      drawn = '';
      document.title = t('app.name');
    },
  };
}

function unloadedPage(): Page {
  const problem = problemBox(() => location.reload()); // an upgrade may have replaced the file
  problem.show('network');
  return { title: 'error.network', element: problem.element };
}

function nonePage(): Page {
  return { title: 'account.signIn', element: h('div', { class: 'card' }, h('h1', {}, t('error.no_accounts')), h('p', { class: 'help' }, t('hint.no_accounts'))) };
}

// Somebody else answers than the one that this browser knows. Only a person can say whether that is right.
function changedPage(app: App): Page {
  const { known = [], offered = [] } = app.account.state.changed ?? {};
  const halves = (line: string) => [line.slice(0, 48), line.slice(48)].filter((half) => half !== '');
  const print = (key: Key, lines: readonly string[]) => h('div', {}, h('dt', {}, t(key)), h('dd', {}, ...lines.flatMap(halves).map((half) => h('span', {}, raw(half)))));
  return {
    title: 'account.changed.title',
    element: h('div', { class: 'card stack' },
      h('div', { class: 'over-mark failed' }, icon('warning')),
      h('h1', {}, t('account.changed.title')),
      h('p', {}, t('account.changed.text')),
      h('dl', { class: 'prints' }, print('account.changed.known', known), print('account.changed.offered', offered)),
      h('div', { class: 'row' },
        h('button', { class: 'button primary', type: 'button', on: { click: () => app.goHome() } }, t('account.changed.no')),
        h('button', { class: 'button', type: 'button', data: { action: 'trust' }, on: { click: () => void app.account.do.trustChanged() } }, t('account.changed.yes')))),
  };
}
