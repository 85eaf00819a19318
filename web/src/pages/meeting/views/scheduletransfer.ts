// The form with which an organizer gives a scheduled meeting to a colleague. It is loaded on demand.

import { findColleague } from '../../../lib/account/colleague';
import { Failure, failureOf } from '../../../lib/api';
import type { App } from '../app';
import { t } from '../../../ui/text/scheduletransfer';
import { h } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';

export function showTransferForm(app: App, room: string, replaced: HTMLElement): void {
  const input = Object.assign(h('input', { class: 'input', id: 'plan-organizer', type: 'email', maxLength: 254, autocomplete: 'off' }), { required: true });
  const confirm = h('button', { class: 'button primary', type: 'submit', data: { action: 'transfer-confirm' } }, t('plan.transfer'));
  const problem = problemBox();
  const submit = async () => {
    confirm.disabled = true;
    try {
      const person = await findColleague(app.account, input.value);
      if (!person) throw new Failure('bad_request');
      await app.meetings.transfer(room, person.id);
    } catch (e) {
      const failure = failureOf(e);
      if (failure.code === 'bad_request') problem.say(t('plan.transfer.unknown'));
      else if (failure.code === 'conflict') problem.say(t('plan.transfer.full'));
      else problem.show(failure.problem);
    }
    confirm.disabled = false;
  };
  replaced.replaceWith(h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); void submit(); } } },
    h('div', { class: 'field' }, h('label', { for: input.id }, t('plan.transfer.label')), input), h('p', { class: 'help' }, t('plan.transfer.help')), problem.element, confirm));
  input.focus();
  confirm.scrollIntoView({ block: 'nearest' });
}
