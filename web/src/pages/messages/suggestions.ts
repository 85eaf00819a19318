// A list of people that the arrow keys of a text field move through.

import { raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { h } from '../../ui/dom';
import { avatar } from '../../ui/parts';
import type { Person } from '../../lib/messaging/directory';
import { botTag } from './bottag';
import { describeAffiliation, externalTag } from './names';

let lists = 0;

export class Suggestions {
  readonly element: HTMLElement;
  private readonly input: HTMLElement;
  private readonly choose: (person: Person) => void;
  private people: readonly Person[] = [];
  private selected = 0;

  constructor(input: HTMLElement, label: Text, choose: (person: Person) => void) {
    this.element = h('ul', { class: 'msg-suggestions', id: `suggestions-${++lists}`, role: 'listbox', label, hidden: true });
    this.element.addEventListener('mousedown', (e) => e.preventDefault()); // the field keeps the focus
    this.input = input;
    this.choose = choose;
    input.setAttribute('aria-autocomplete', 'list');
    input.setAttribute('aria-controls', this.element.id);
    this.select(0);
  }

  show(people: readonly Person[]): void {
    if (people.map((p) => p.account).join() === this.people.map((p) => p.account).join()) return;
    this.people = people;
    this.element.hidden = people.length === 0;
    this.element.replaceChildren(...people.map((person, i) =>
      h('li', { class: 'msg-person', id: `${this.element.id}-${i}`, role: 'option', on: { click: () => this.choose(person) } }, ...describePerson(person))));
    this.select(0);
  }

  /** Reports whether the list has used the key. */
  handleKey(e: KeyboardEvent): boolean {
    const { people, selected } = this;
    const person = people[selected];
    if (!person) return false;
    if (e.key === 'ArrowDown' || e.key === 'ArrowUp') this.select((selected + (e.key === 'ArrowDown' ? 1 : people.length - 1)) % people.length);
    else if (e.key === 'Enter' && !e.shiftKey) this.choose(person);
    else if (e.key === 'Escape') this.show([]);
    else return false;
    e.preventDefault();
    e.stopPropagation();
    return true;
  }

  /** Chooses the selected person, and reports whether there is one. */
  accept(): boolean {
    const person = this.people[this.selected];
    if (person) this.choose(person);
    return person !== undefined;
  }

  private select(index: number): void {
    this.selected = index;
    [...this.element.children].forEach((option, i) => option.setAttribute('aria-selected', String(i === index)));
    const option = this.element.children[index];
    if (this.input.role === 'combobox') this.input.setAttribute('aria-expanded', String(option !== undefined));
    if (!option) return this.input.removeAttribute('aria-activedescendant');
    this.input.setAttribute('aria-activedescendant', option.id);
    option.scrollIntoView({ block: 'nearest' });
  }
}

export function describePerson(person: Person): HTMLElement[] {
  const name = h('span', { class: 'msg-tagged' }, h('span', {}, raw(person.name)), botTag(person.account), person.organization !== undefined && externalTag());
  return [avatar(person.name), h('span', { class: 'msg-lines' }, name, ...describeAffiliation(person))];
}
