// The dialogs of the messages page. Each exists only while it is open.

import { failureOf } from '../../lib/api';
import { raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import { dialog } from '../../ui/dialog';
import { h, setText } from '../../ui/dom';
import type { Child } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { problemBox } from '../../ui/parts';
import type { Person } from '../../lib/messaging/directory';
import type { Space } from '../../lib/messaging/space';
import { isComposing, pathOfSpace, textButton } from './context';
import type { Context } from './context';
import { externalTag, isExternal } from './names';
import { searchPeople } from './peoplesearch';
import { Suggestions } from './suggestions';

export const maxTitleLength = 200;

interface FormDialog {
  name: string;
  title: Text;
  fields: Child[];
  /** The label of the submit button, if the form has one. */
  submit?: Text;
  danger?: boolean;
  /** The dialog closes when this resolves, and shows the error when it fails. */
  run(): Promise<unknown>;
}

export function openFormDialog({ name, title, fields, submit, danger, run }: FormDialog): HTMLFormElement {
  const problem = problemBox();
  const button = h('button', { class: `button ${danger ? 'danger' : 'primary'}`, type: 'submit', data: { action: 'confirm' } }, submit ?? null);
  const form = h('form', { class: 'stack' }, ...fields, problem.element,
    submit !== undefined && h('div', { class: 'row end' }, textButton(m('cancel'), 'cancel', () => frame.show(false), ''), button));
  const frame = dialog(name, title, () => frame.element.remove(), form);
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    if (button.disabled) return;
    button.disabled = true;
    run().then(() => frame.show(false), (error: unknown) => {
      button.disabled = false;
      problem.say(describeError(failureOf(error).code));
    });
  });
  (document.querySelector('.msg-page') ?? document.body).append(frame.element);
  frame.show(true);
  form.querySelector<HTMLElement>('input, button:not([hidden])')?.focus();
  return form;
}

export function confirmAction(title: Text, text: Text, submit: Text, run: () => Promise<unknown>): void {
  openFormDialog({ name: 'confirm', title, fields: [h('p', {}, text)], submit, danger: true, run });
}

/** A field that finds people in the directory. */
function personField({ client }: Context, isOffered: (person: Person) => boolean, choose: (person: Person) => void): { element: HTMLElement; input: HTMLInputElement } {
  const input = h('input', { class: 'input', id: 'msg-people', role: 'combobox', autocomplete: 'off', placeholder: m('peoplePlaceholder'), maxLength: 100 });
  const status = h('p', { class: 'help', role: 'status' });
  const suggestions = new Suggestions(input, m('people'), (person) => {
    input.value = '';
    search('');
    choose(person);
  });
  const search = searchPeople(client, (people, text) => {
    suggestions.show(people.filter(isOffered));
    setText(status, text ?? raw(''));
  });
  input.addEventListener('input', () => search(input.value));
  input.addEventListener('keydown', (e) => {
    if (!isComposing(e) && !suggestions.handleKey(e) && e.key === 'Enter' && (input.value !== '' || !input.form?.querySelector('[type=submit]'))) e.preventDefault();
  });
  return { input, element: h('div', { class: 'field msg-picker' }, h('label', { for: input.id }, m('people')), input, suggestions.element, status) };
}

/** A field that collects several people. */
function peopleField(context: Context, excluded: readonly string[]): { element: HTMLElement; chosen: Set<string> } {
  const chosen = new Set<string>();
  const chips = h('div', { class: 'row' });
  const { element, input } = personField(context, ({ account }) => !chosen.has(account) && !excluded.includes(account), ({ account, name }) => {
    const chip = h('button', { class: 'msg-chip', type: 'button', label: m('deselect', { name }) }, raw(name), isExternal(context.client, account) && externalTag(), icon('close'));
    chip.addEventListener('click', () => {
      chosen.delete(account);
      chip.remove();
      input.focus();
    });
    chosen.add(account);
    chips.append(chip);
  });
  input.before(chips);
  return { element, chosen };
}

export async function visitDirect({ app, client }: Context, account: string): Promise<void> {
  app.visit(pathOfSpace((await client.openDirect(account)).id));
}

export function openDirectDialog(context: Context): void {
  let account = '';
  const { element } = personField(context, () => true, (person) => {
    account = person.account;
    form.requestSubmit();
  });
  const form = openFormDialog({ name: 'new-direct', title: m('newDirect'), fields: [element], run: () => visitDirect(context, account) });
}

export function openGroupDialog(context: Context): void {
  const title = h('input', { class: 'input', id: 'msg-title', autocomplete: 'off', maxLength: maxTitleLength });
  title.required = true;
  const people = peopleField(context, []);
  const moderated = h('input', { type: 'checkbox', id: 'msg-moderated' });
  openFormDialog({
    name: 'new-group', title: m('newGroup'), submit: m('createGroup'),
    fields: [h('div', { class: 'field' }, h('label', { for: title.id }, m('groupTitle')), title), people.element, h('label', { class: 'msg-check' }, moderated, m('moderated'))],
    async run() {
      const space = await context.client.createGroup({ title: title.value.trim(), members: [...people.chosen], moderated: moderated.checked });
      context.app.visit(pathOfSpace(space.id));
    },
  });
}

export function openAddMembersDialog(context: Context, space: Space): void {
  const { element, chosen } = peopleField(context, space.members.current?.map(({ account }) => account) ?? []);
  openFormDialog({
    name: 'add-members', title: m('addMembers'), submit: m('add'), fields: [element, h('p', { class: 'help' }, m('addMembersHelp'))],
    async run() { if (chosen.size > 0) await space.members.add(...chosen); },
  });
}
