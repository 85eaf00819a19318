// The filters of a search: conversation, sender and date.

import { language } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import type { SearchQuery } from '../../lib/messaging/search';
import { onChange } from './context';
import type { Context, Part } from './context';
import { nameOf, titleOf } from './names';

type Option = readonly [value: string, label: string];

export interface SearchFilters extends Part {
  read(): Omit<SearchQuery, 'text'>;
  /** Adds accounts to the choice of senders. */
  offerSenders(accounts: readonly string[]): void;
}

const labelled = (label: Text, control: HTMLElement, box: HTMLElement = control): HTMLElement => h('div', { class: 'field' }, h('label', { for: control.id }, label), box);

function selectField(id: string, label: Text, any: Text): { element: HTMLElement; select: HTMLSelectElement; show(options: Option[]): void } {
  const select = h('select', { id, class: 'select' });
  const draw = onChange((encoded: string) => {
    const { value } = select;
    const options: Option[] = [['', any], ...JSON.parse(encoded) as Option[]];
    select.replaceChildren(...options.map(([key, text]) => new Option(text, key, false, key === value)));
  });
  return {
    select, element: labelled(label, select, h('span', { class: 'select-box bare' }, select)),
    show: (options) => draw(JSON.stringify(options.sort((a, b) => a[1].localeCompare(b[1], language())))),
  };
}

export function searchFilters({ client }: Context, changed: () => void): SearchFilters {
  const space = selectField('msg-search-space', m('searchIn'), m('searchAnySpace'));
  const sender = selectField('msg-search-sender', m('searchFrom'), m('searchAnySender'));
  const until = h('input', { class: 'input', id: 'msg-search-until', type: 'date' });
  until.max = '9998-12-31';
  const offered = new Set([client.account]);
  space.select.addEventListener('change', () => void client.getSpace(space.select.value)?.members.list().catch(() => undefined));
  return {
    element: h('div', { class: 'msg-filters', on: { change: changed } }, space.element, sender.element, labelled(m('searchUntil'), until)),
    read: () => ({
      space: space.select.value, sender: sender.select.value,
      before: until.value ? new Date(`${until.value}T24:00`) : '', // the end of the day in local time
    }),
    offerSenders: (accounts) => accounts.forEach((account) => offered.add(account)),
    update() {
      const { spaces } = client;
      for (const { info: { peer } } of spaces) if (peer) offered.add(peer);
      for (const { members } of spaces) for (const { account } of members.current ?? []) offered.add(account);
      space.show(spaces.map((one) => [one.id, titleOf(client, one)]));
      sender.show([...offered].map((account) => [account, nameOf(client, account)]));
    },
  };
}
