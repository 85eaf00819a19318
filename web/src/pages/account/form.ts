// Forms as the pages of the account have them: real ones, so that password managers
// and keyboards work; what is missing is said at the field, what failed above the button.

import { failureOf } from '../../lib/api';
import { t } from '../../ui/i18n';
import type { Key, Text } from '../../ui/i18n';
import { h, setText } from '../../ui/dom';
import type { Child, Props } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { problemBox } from '../../ui/parts';

export interface Field {
  readonly element: HTMLElement;
  readonly input: HTMLInputElement;
  readonly value: string;
  /** Says what is wrong with it; null: nothing. */
  bad(text: Text | null): void;
  /** What it asks for, where that depends. */
  ask(label: Key, help: Key): void;
}

type Autocomplete = 'username' | 'name' | 'current-password' | 'new-password' | 'off';
interface Shape { label: Key; autocomplete: Autocomplete; help?: Key; value?: string; type?: 'text' | 'email' }

/** A field that has to be filled in. Its id is its name. */
export function field(id: string, { label, autocomplete, help, value = '', type = 'text' }: Shape): Field {
  const secret = autocomplete.endsWith('-password');
  const props: Props = { class: 'input', id, name: id, type: secret ? 'password' : type, value, autocomplete, maxLength: autocomplete === 'name' ? 64 : 256 };
  const input = h('input', { ...props, on: { input: () => bad(null) } });
  input.setAttribute('aria-describedby', `${id}-help`);
  if (autocomplete !== 'name') for (const off of ['autocapitalize', 'autocorrect', 'spellcheck']) input.setAttribute(off, off === 'spellcheck' ? 'false' : 'off');
  const name = h('label', { for: id }, t(label));
  const note = h('p', { class: 'help', id: `${id}-help`, hidden: !help });
  let helps = help ? t(help) : null;
  const bad = (text: Text | null) => {
    if (text === null) input.removeAttribute('aria-invalid');
    else input.setAttribute('aria-invalid', 'true');
    note.classList.toggle('warn', text !== null);
    const shown = text ?? helps;
    note.hidden = shown === null;
    if (shown !== null) setText(note, shown);
  };
  bad(null);
  return {
    element: h('div', { class: 'field' }, name, secret ? h('span', { class: 'secret' }, input, reveal(input)) : input, note),
    input,
    get value() { return input.value; },
    bad,
    ask(as, with_) {
      setText(name, t(as));
      helps = t(with_);
      bad(null);
    },
  };
}

// Typing blind costs more than it protects, most of all on a phone.
function reveal(input: HTMLInputElement): HTMLElement {
  const button = h('button', { class: 'plain', type: 'button', on: { click: () => show(input.type === 'password') } });
  const show = (clear: boolean) => {
    input.type = clear ? 'text' : 'password';
    const label = t(clear ? 'account.password.hide' : 'account.password.show');
    button.setAttribute('aria-label', label);
    button.title = label;
    button.replaceChildren(icon(clear ? 'eyeOff' : 'eye'));
  };
  show(false);
  return button;
}

interface FormShape {
  fields: readonly Field[];
  submit: Key;
  class?: string;
  small?: boolean;
  /** Does it; a Failure is shown. */
  run(): Promise<void>;
}

/** A form that does one thing at a time. */
export function form({ fields, submit, run, small = false, class: name = 'stack' }: FormShape, ...more: Child[]): HTMLFormElement {
  const problem = problemBox();
  const button = h('button', { class: small ? 'button' : 'button primary large', type: 'submit' }, t(submit));
  let busy = false;
  const work = async () => {
    const empty = fields.filter((f) => !f.element.hidden && f.value.trim() === '');
    for (const f of fields) f.bad(empty.includes(f) ? t('account.missing') : null);
    const address = fields.find((f) => f.input.type === 'email' && !f.input.checkValidity());
    if (address && !empty.includes(address)) address.bad(t('account.email.bad'));
    const first = empty[0] ?? address;
    problem.show('');
    if (first) return first.input.focus();
    busy = true;
    button.setAttribute('aria-busy', 'true');
    button.prepend(h('span', { class: 'spinner' }));
    try {
      await run();
    } catch (e) {
      problem.show(failureOf(e).code);
    } finally {
      busy = false;
      button.removeAttribute('aria-busy');
      button.querySelector('.spinner')?.remove();
    }
  };
  const element = h('form', { class: name, on: { submit: (e) => { e.preventDefault(); if (!busy) void work(); } } },
    ...fields.map((f) => f.element), problem.element, button, ...more);
  element.noValidate = true; // our own words, in the language of the page
  return element;
}

/** Where the first key goes. Not on a touch screen: a keyboard would cover half of the page. */
export function focusFirst(fields: readonly Field[]): void {
  if (matchMedia('(hover: hover)').matches) fields.find((f) => !f.element.hidden && f.value === '')?.input.focus();
}
