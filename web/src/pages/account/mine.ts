// One's own account: name, the devices where one is signed in, password.

import { applianceOrigin } from '../../lib/appliance';
import type { App } from '../meeting/app';
import { failureOf } from '../../lib/api';
import { ago, raw, t } from '../../ui/i18n';
import type { Key, Text } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { avatar, problemBox } from '../../ui/parts';
import { applicationList, isApplicationDevice } from './applications';
import { factorsSection } from './factorsection';
import { field, form } from './form';
import type { SignedIn } from '../../lib/account/identity';
import type { Page } from './pages';
import { confirmSignOut } from './signout';
import { singleSignOnSection } from './ssoparts';

export function mine(app: App): Page {
  const { account } = app;
  const user = account.state.user!;
  const signOut = async (): Promise<void> => { if (await confirmSignOut(account)) await account.do.signOut(); };
  const out = h('button', { class: 'button', type: 'button', data: { action: 'sign-out' }, on: { click: () => void signOut() } }, t('account.signOut'));
  const head = h('header', { class: 'mine-head' }, avatar(user.name), h('div', {}, h('h1', {}, raw(user.name)), h('p', { class: 'help' }, raw(user.email))), out);
  const devices = deviceList(app);
  const applications = applicationList(app);
  const grants = h('section', { class: 'card stack', hidden: true });
  const loadGrants = async (): Promise<void> => (await import('./grants')).showGrants(app, grants);
  const load = async (): Promise<void> => { await Promise.all([devices.load(), applications.load(), loadGrants()]); };
  const password = passwordForm(app, load);
  const element = h('div', { class: 'mine' }, head, singleSignOnSection(account, user.email, password), devices.element, applications.element, grants,
    user.roles.includes('admin') ? inviteForm(app, loadGrants) : null, nameForm(app, head), password,
    section('factor.title', factorsSection(account, () => void load())));
  return { title: 'account.title', element, shown: () => void load() };
}

const section = (title: Key, ...body: HTMLElement[]) => h('section', { class: 'card stack' }, h('h2', {}, t(title)), ...body);

function deviceList(app: App): { element: HTMLElement; load(): Promise<void> } {
  const list = h('ul', { class: 'devices' });
  const problem = problemBox();
  const all = h('div', { class: 'devices-all' });
  const attempt = (work: () => Promise<void>) => async () => {
    problem.show('');
    await work().catch((e: unknown) => {
      if (app.account.state.user) problem.show(failureOf(e).code);
    });
  };
  const load = attempt(async () => {
    const devices = await app.account.do.devices();
    // This one first, then the latest.
    const order = (a: SignedIn, b: SignedIn) => Number(b.current) - Number(a.current) || b.seen.localeCompare(a.seen);
    list.replaceChildren(...devices.filter((d) => !isApplicationDevice(d.id)).sort(order).map(row));
  });
  const end = (d: SignedIn) => attempt(async () => {
    await app.account.do.signOutDevice(d.id);
    await load();
    app.notice(t('account.device.ended', { name: d.name || t('account.device.unnamed') }));
  });
  const row = (d: SignedIn) => {
    const name = d.name ? raw(d.name) : t('account.device.unnamed');
    return h('li', { data: { device: d.id } }, icon(/iPhone|Android/.test(d.name) ? 'phone' : 'laptop'),
      h('div', {}, h('span', { class: 'device-name' }, name),
        d.current ? h('span', { class: 'device-now' }, t('account.device.this')) : h('span', { class: 'help' }, t('account.device.seen', { when: ago(new Date(d.seen)) }))),
      !d.current && h('button', { class: 'button small', type: 'button', label: t('account.device.end', { name }), data: { action: 'sign-out-device' }, on: { click: () => void end(d)() } }, t('account.signOut')));
  };
  const asks = (text: Text | null) => {
    const button = (key: Key, kind: string, action: string, click: () => void) =>
      h('button', { class: `button small ${kind}`, type: 'button', data: { action }, on: { click } }, t(key));
    if (text === null) return all.replaceChildren(button('account.everywhere', '', 'everywhere', () => asks(t('account.everywhere.ask'))));
    const no = button('people.remove.no', '', 'no', () => asks(null));
    const yes = button('account.everywhere.yes', 'danger', 'everywhere-confirm', () => void attempt(async () => { if (await confirmSignOut(app.account)) await app.account.do.signOutEverywhere(); })());
    all.replaceChildren(h('div', { class: 'confirm', role: 'alertdialog', label: t('account.everywhere') }, h('p', {}, text), h('div', { class: 'row end' }, no, yes)));
    no.focus();
  };
  asks(null);
  return { element: section('account.devices', h('p', { class: 'help' }, t('account.devices.text')), list, problem.element, all), load };
}

function inviteForm(app: App, invited: () => Promise<void>): HTMLElement {
  const email = field('invited', { label: 'account.email', autocomplete: 'off', type: 'email' });
  const run = async () => {
    await app.copy(applianceOrigin() + await app.account.do.invite(email.value.trim()), t('account.invite.copied', { email: email.value.trim() }));
    email.input.value = '';
    void invited();
  };
  return section('account.invite', h('p', { class: 'help' }, t('account.invite.text')), form({ fields: [email], submit: 'account.invite.do', small: true, run }));
}

function nameForm(app: App, head: HTMLElement): HTMLElement {
  const name = field('name', { label: 'start.name', autocomplete: 'name', value: app.account.state.user!.name, help: 'account.name.help' });
  const run = async () => {
    await app.account.do.rename(name.value.trim());
    head.querySelector('.avatar')!.replaceWith(avatar(name.value.trim()));
    head.querySelector('h1')!.textContent = name.value.trim();
    app.notice(t('account.saved'));
  };
  return section('account.profile', form({ fields: [name], submit: 'account.save', small: true, run }));
}

function passwordForm(app: App, changed: () => Promise<void>): HTMLElement {
  const old = field('password', { label: 'account.password.old', autocomplete: 'current-password' });
  const fresh = field('new-password', { label: 'account.password.new', autocomplete: 'new-password', help: 'account.password.help' });
  // Password managers want to know whose password it is.
  const whose = h('input', { type: 'email', name: 'email', autocomplete: 'username', value: app.account.state.user!.email, hidden: true });
  whose.readOnly = true;
  const run = async () => {
    await app.account.do.changePassword(old.value, fresh.value);
    for (const f of [old, fresh]) f.input.value = '';
    app.notice(t('account.password.changed'));
    await changed();
  };
  const element = form({ fields: [old, fresh], submit: 'account.password.change', small: true, run });
  element.prepend(whose);
  return section('account.password', element);
}
