// The dial-in details, the form with which a host calls a telephone, and the calls in progress.

import { failureOf } from '../../../lib/api';
import type { App } from '../app';
import { isPending } from '../../../lib/calls';
import type { OutgoingCall } from '../../../lib/calls';
import { raw, t } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { describeDialIn, dialOut, labelNumber, offersDialIn, refreshDialIn, sipAddressOf, telLinkOf } from '../telephone';
import { dialog } from '../../../ui/dialog';
import { h, setAttribute, setChildren, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { problemBox } from '../../../ui/parts';
import type { View } from '../../../ui/view';

const admitsTelephones = (s: State): boolean => s.encryption.pin !== 'zero-trust';
const canDialIn = (s: State): boolean => admitsTelephones(s) && offersDialIn(s.dialIn) && s.code !== '';
const canDialOut = (app: App, s: State): boolean =>
  admitsTelephones(s) && s.screen === 'meeting' && s.role === 'host' && !!s.dialIn.dialOut && app.account.allows('telephone');

/** Stands for a caller, whose name is a number and so has no initials. */
export function phoneAvatar(): HTMLElement {
  const element = h('span', { class: 'avatar telephone' }, icon('telephone'));
  element.setAttribute('aria-hidden', 'true');
  return element;
}

function showPhoneDialog(app: App): void {
  app.dialog('phone');
  void refreshDialIn(app.store);
}

/** Opens the dialog from the participant list. */
export function phoneButton(app: App): View {
  const element = h('button', { class: 'plain', type: 'button', hidden: true, data: { action: 'dial-in' }, on: { click: () => showPhoneDialog(app) } }, icon('telephone'));
  let wasOpen = false;
  return {
    element,
    update(s) {
      if (s.panel === 'people' && !wasOpen) void refreshDialIn(app.store);
      wasOpen = s.panel === 'people';
      element.hidden = !canDialIn(s) && !canDialOut(app, s);
      for (const name of ['title', 'aria-label']) setAttribute(element, name, t(canDialOut(app, s) ? 'phone.invite' : 'phone.join'));
    },
  };
}

/** On the page before the meeting: the first number, which opens the dialog. */
export function dialInButton(app: App): View {
  const words = h('span');
  const element = h('button', { class: 'button dial-in', type: 'button', hidden: true, data: { action: 'dial-in' }, on: { click: () => showPhoneDialog(app) } }, icon('telephone'), words);
  return {
    element,
    update(s) {
      element.hidden = !canDialIn(s);
      const number = s.dialIn.numbers?.[0]?.number;
      setText(words, number ? t('phone.join.at', { number }) : t('phone.join'));
    },
  };
}

export function phoneDialog(app: App): View {
  const details = dialInDetails(app);
  const form = dialOutForm(app);
  const frame = dialog('phone', t('phone.title'), () => app.dialog(''), h('div', { class: 'stack' }, form.element, details.element));
  return {
    element: frame.element,
    update(s) {
      const opens = s.dialog === 'phone' && !frame.element.open;
      details.update(s);
      form.update(s);
      frame.show(s.dialog === 'phone');
      if (opens && canDialOut(app, s)) form.element.querySelector('input')?.select();
    },
  };
}

function dialInDetails(app: App): View {
  const element = h('section', { class: 'stack tight' });
  let drawn = '';
  const draw = ({ dialIn, code, encryption }: State) => {
    const { numbers = [], sipHost } = dialIn;
    const copy = () => void app.copy(describeDialIn(dialIn, code).join('\n'), t('phone.copied'));
    const rows = numbers.flatMap((n, i) => [i === 0 && h('dt', {}, t('phone.number')), h('dd', {}, h('a', { href: telLinkOf(n, code) }, raw(labelNumber(n))))]);
    if (numbers.length > 0) rows.push(h('dt', {}, t('phone.code')), h('dd', {}, raw(code)));
    if (sipHost) rows.push(h('dt', {}, t('phone.sip')), h('dd', {}, h('a', { href: sipAddressOf(sipHost, code) }, raw(sipAddressOf(sipHost, code)))));
    element.replaceChildren(
      h('h3', {}, t('phone.join')),
      h('dl', { class: 'dial-in-details' }, ...rows),
      h('p', { class: 'help' }, t('phone.keys'), encryption.pin === 'required' && t('phone.required')),
      h('button', { class: 'button', type: 'button', data: { action: 'copy-dial-in' }, on: { click: copy } }, icon('link'), h('span', {}, t('phone.copy'))));
  };
  return {
    element,
    update(s) {
      element.hidden = !canDialIn(s);
      const key = JSON.stringify([s.dialIn, s.code, s.encryption.pin]);
      if (key === drawn || element.hidden) return;
      drawn = key;
      draw(s);
    },
  };
}

function dialOutForm(app: App): View {
  const number = h('input', { class: 'input', id: 'dial-number', type: 'tel', autocomplete: 'off', maxLength: 40, placeholder: t('phone.dial.example') });
  number.required = true;
  const submit = h('button', { class: 'button primary', type: 'submit', data: { action: 'dial' } }, t('phone.dial'));
  const problem = problemBox();
  const warning = h('p', { class: 'help' }, t('phone.dial.keys'));
  const confirmation = h('p', { class: 'help' });
  const dial = async () => {
    submit.disabled = true;
    try {
      await dialOut(app.room, app.store, number.value.trim());
      app.dialog('');
      if (app.state.panel !== 'people') app.panel('people');
    } catch (e) {
      const { code } = failureOf(e);
      if (code === 'too_many') problem.say(t('phone.call.limit'));
      else problem.show(code);
    }
    submit.disabled = false;
  };
  const element = h('form', { class: 'stack tight', on: { submit: (e) => { e.preventDefault(); void dial(); } } },
    h('h3', {}, h('label', { for: number.id }, t('phone.dial.title'))), h('div', { class: 'join-row' }, number, submit),
    problem.element, h('p', { class: 'help' }, t('phone.dial.help')), confirmation, warning);
  return {
    element,
    update(s) {
      element.hidden = !canDialOut(app, s);
      setText(confirmation, t(s.guard ? 'guard.dial' : 'phone.dial.joins'));
      warning.hidden = s.encryption.mode !== 'encrypted';
      if (s.dialog !== 'phone') problem.say(null);
    },
  };
}

/** In the participant list: the calls that are ringing or have failed. */
export function callList(app: App): View {
  const list = h('ul', { label: t('phone.calls') });
  const element = h('section', { class: 'waiting calls', hidden: true }, h('h3', {}, t('phone.calls')), list);
  const rows = new Map<string, CallRow>();
  return {
    element,
    update({ calls }) {
      element.hidden = calls.length === 0;
      for (const id of rows.keys()) if (!calls.some((c) => c.call === id)) rows.delete(id);
      setChildren(list, calls.map((c) => {
        const row = rows.get(c.call) ?? callRow(app, c);
        rows.set(c.call, row);
        row.update(c);
        return row.element;
      }));
    },
  };
}

interface CallRow { element: HTMLElement; update(c: OutgoingCall): void }

function callRow(app: App, { call, number }: OutgoingCall): CallRow {
  const status = h('span', { class: 'person-notes', role: 'status' });
  const cancelCall = () => void app.room.ask('dial.cancel', { call }).catch((e: unknown) => app.problem(failureOf(e).code));
  const cancel = h('button', { class: 'button small', type: 'button', label: t('phone.cancel.one', { number }), data: { action: 'cancel-call' }, on: { click: cancelCall } }, t('phone.cancel'));
  const dismiss = h('button', {
    class: 'plain', type: 'button', label: t('control.close'), title: t('control.close'), data: { action: 'dismiss-call' },
    on: { click: () => app.store.dispatch({ type: 'callDismissed', call }) },
  }, icon('close'));
  const element = h('li', { class: 'person' }, phoneAvatar(), h('div', { class: 'person-words' }, h('bdi', { class: 'person-name' }, raw(number)), status), cancel, dismiss);
  return {
    element,
    update(c) {
      element.dataset['call'] = c.state;
      setText(status, t(`phone.call.${c.state}`));
      status.classList.toggle('failed', !isPending(c));
      cancel.hidden = !isPending(c);
      dismiss.hidden = isPending(c);
    },
  };
}
