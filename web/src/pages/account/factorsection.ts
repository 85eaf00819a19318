// The section of the account page in which users manage their second factors.

import { failureOf } from '../../lib/api';
import { ago, raw, t } from '../../ui/i18n';
import type { Key, Text } from '../../ui/i18n';
import { h } from '../../ui/dom';
import type { Child } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { problemBox } from '../../ui/parts';
import type { Account } from '../../lib/account/account';
import { actionButton, codeForm, recoveryCodeList, showPanel, totpKey } from './factorparts';
import { OwnFactors } from '../../lib/account/factors';
import type { Factor, FactorList } from '../../lib/account/factors';
import { field, form } from './form';
import { supportsPasskeys } from '../../lib/account/webauthn';

/** Returns the content of the section, without a heading. `changed` is called after each change. */
export function factorsSection(account: Account, changed: () => void = () => {}): HTMLElement {
  return new FactorsSection(account, changed).element;
}

class FactorsSection {
  readonly element: HTMLElement;
  private readonly body = h('div');
  private readonly problem = problemBox();
  private readonly api: OwnFactors;
  private readonly email: string;
  private readonly changed: () => void;
  private hasPassword = true;

  constructor(account: Account, changed: () => void) {
    this.api = new OwnFactors(account);
    this.email = account.state.user?.email ?? '';
    this.changed = changed;
    this.element = h('div', { class: 'stack factors' }, this.body, this.problem.element);
    this.api.list().then(
      (list) => this.body.replaceChildren(h('div', { class: 'stack' }, ...this.renderList(list))),
      (error: unknown) => this.problem.show(failureOf(error).code));
  }

  private async showList(): Promise<void> {
    showPanel(this.body, ...this.renderList(await this.api.list()));
  }

  private renderList({ factors, recoveryCodes, required, hasPassword }: FactorList): Child[] {
    this.hasPassword = hasPassword;
    const enabled = factors.length > 0;
    const replaceCodes = (): void => this.confirm(t('factor.recovery.replace.ask'), 'factor.recovery.replace', async () => this.finishChange(await this.api.replaceRecoveryCodes()));
    const codes = h('li', { data: { factor: 'recovery' } }, icon('file'),
      h('div', {}, h('span', { class: 'device-name' }, t('factor.recovery')), h('span', { class: recoveryCodes < 3 ? 'help warn' : 'help' }, t('factor.recovery.left', { count: recoveryCodes }))),
      this.button('factor.recovery.replace', 'replace-codes', replaceCodes));
    return [
      h('p', { class: 'help' }, t(required ? 'factor.required' : enabled ? 'factor.on' : 'factor.off')),
      enabled && h('ul', { class: 'factor-list' }, ...factors.map((factor) => this.renderFactor(factor, factors.length === 1)), codes),
      h('div', { class: 'factor-actions' },
        this.button(factors.some(({ kind }) => kind === 'totp') ? 'factor.totp.replace' : 'factor.totp.add', 'add-totp', () => this.showTotpEnrollment()),
        supportsPasskeys() && this.button('factor.passkey.add', 'add-passkey', async () => this.finishChange(await this.api.addPasskey()))),
    ];
  }

  private renderFactor({ id, kind, name, host, created, used }: Factor, last: boolean): HTMLElement {
    const title = name ? t('factor.named', { kind: t(`factor.${kind}`), name }) : t(`factor.${kind}`);
    const time = used ? t('factor.used', { when: ago(new Date(used)) }) : t('factor.added', { when: ago(new Date(created)) });
    const remove = this.button('factor.remove', 'remove-factor', () => this.confirm(t(last ? 'factor.remove.last' : 'factor.remove.ask', { name: title }), 'factor.remove', async () => {
      await this.api.remove(id);
      await this.finishChange([]);
    }));
    remove.setAttribute('aria-label', t('factor.remove.named', { name: title }));
    return h('li', { data: { factor: kind } }, icon(kind === 'totp' ? 'phone' : 'lock'),
      h('div', {}, h('span', { class: 'device-name' }, title), h('span', { class: 'help' }, host ? raw(`${host} · ${time}`) : time)), remove);
  }

  private async showTotpEnrollment(): Promise<void> {
    const offer = await this.api.beginTotp();
    const verify = codeForm('totp', async (code) => this.finishChange(await this.api.addTotp(offer, code)), true);
    showPanel(this.body, totpKey(offer), this.addCancel(verify));
  }

  private async finishChange(recoveryCodes: readonly string[]): Promise<void> {
    const done = async (): Promise<void> => {
      await this.showList();
      this.changed();
    };
    if (recoveryCodes.length === 0) return done();
    showPanel(this.body, h('h3', {}, t('factor.recovery.title')), ...recoveryCodeList(recoveryCodes),
      h('div', { class: 'factor-actions' }, this.button('factor.recovery.saved', 'codes-saved', done, 'primary')));
  }

  private confirm(question: Text, label: Key, run: () => Promise<void>): void {
    showPanel(this.body, h('p', { role: 'alert' }, question), h('div', { class: 'factor-actions' }, this.cancelButton(), this.button(label, 'confirm-factor', run, 'danger')));
  }

  /** Asks for the password, then repeats the action that needed it. */
  private reauthenticate(action: () => Promise<void> | void): void {
    const password = field('factor-password', { label: 'account.password', autocomplete: 'current-password', help: 'factor.reauthenticate' });
    const run = async (): Promise<void> => {
      await this.api.reauthenticate(password.value);
      await action();
    };
    const element = form({ fields: [password], submit: 'factor.continue', small: true, run });
    element.prepend(h('input', { type: 'email', autocomplete: 'username', value: this.email, hidden: true })); // for password managers
    showPanel(this.body, this.addCancel(element));
  }

  private addCancel(element: HTMLFormElement): HTMLFormElement {
    element.append(h('div', { class: 'factor-actions' }, element.querySelector('[type=submit]'), this.cancelButton('')));
    return element;
  }

  private cancelButton(kind = 'small'): HTMLElement {
    return actionButton('factor.cancel', 'cancel-factor', kind, () => this.showList(), this.problem.show);
  }

  private button(label: Key, action: string, run: () => Promise<void> | void, kind = ''): HTMLElement {
    return actionButton(label, action, `small ${kind}`, run, (code) => {
      if (code === 'reauthentication_required' && this.hasPassword) this.reauthenticate(run);
      else this.problem.show(code);
    });
  }
}
