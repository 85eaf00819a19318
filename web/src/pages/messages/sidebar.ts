// The list of spaces, with a search of their titles and of the directory.

import { corner, link } from '../account/corner';
import { raw, t } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h, setAttribute, setChildren, setText } from '../../ui/dom';
import { icon, logo } from '../../ui/icons';
import { menuFor } from '../../ui/menu';
import { languageChoice } from '../../ui/parts';
import type { Person } from '../../lib/messaging/directory';
import type { Space } from '../../lib/messaging/space';
import type { Presence } from '../../lib/messaging/wire';
import { botTag } from './bottag';
import { PartCache, iconButton, isComposing, onChange, pathOfSpace, perform } from './context';
import type { Context, Part } from './context';
import { openDirectDialog, openGroupDialog, visitDirect } from './dialogs';
import { badgeAvatar, externalTag, matchesQuery, titleOf } from './names';
import { needsAttention } from './notifications';
import { optionsMenu } from './options';
import { searchPeople } from './peoplesearch';
import { describePerson } from './suggestions';

export function sidebar(context: Context, selected: () => string, searchMessages: (text: string) => void): Part {
  const { app, client } = context;
  const home = link(app, '/', 'brand', logo());
  home.ariaLabel = home.title = t('app.name');
  const create = iconButton('plus', m('create'), 'new-conversation');
  const createMenu = menuFor(create, m('create'), () => [
    { label: m('newDirect'), action: 'new-direct', glyph: 'chat', run: () => openDirectDialog(context) },
    { label: m('newGroup'), action: 'new-group', glyph: 'people', run: () => openGroupDialog(context) },
  ]);
  const query = h('input', { class: 'input', id: 'msg-search', type: 'search', autocomplete: 'off', maxLength: 100, label: m('search'), placeholder: m('search') });
  const spaces = h('ul');
  const people = h('ul');
  const peopleHead = h('h2', { hidden: true }, m('searchPeople'));
  const status = h('p', { class: 'help', role: 'status' });
  const findLabel = h('span', { class: 'msg-name' });
  const find = h('button', { class: 'msg-person msg-find-messages', type: 'button', data: { action: 'find-messages' }, on: { click: () => searchMessages(query.value) } }, icon('search'), findLabel);
  const results = h('div', { class: 'msg-spaces' }, spaces, peopleHead, people, find, status);
  const element = h('nav', { class: 'msg-sidebar', label: m('spaces') },
    h('header', { class: 'msg-bar' }, home, h('h1', {}, m('title')), iconButton('search', m('searchMessages'), 'search-messages', () => searchMessages('')), create, createMenu, ...optionsMenu(context)),
    h('div', { class: 'search' }, icon('search'), query), results, h('footer', {}, corner(app), languageChoice(app)));
  const rows = new PartCache<Part>();
  let searchStatus: Text | null = null;

  const setQuery = (value: string): void => {
    query.value = value;
    search(value);
  };
  const personRow = (person: Person): HTMLElement => h('li', {},
    h('button', { class: 'msg-person', type: 'button', on: { click: () => void perform(context, visitDirect(context, person.account)) } }, ...describePerson(person)));
  const search = searchPeople(client, (found, text) => {
    const listed = new Set(listMatching().map((space) => space.info.peer));
    people.replaceChildren(...found.filter(({ account }) => !listed.has(account)).map(personRow));
    peopleHead.hidden = people.childElementCount === 0;
    searchStatus = text;
    update();
  });
  const listMatching = (): Space[] => client.spaces.filter((space) => matchesQuery(titleOf(client, space), query.value.trim()));

  query.addEventListener('input', () => search(query.value));
  results.addEventListener('click', (e) => { if (query.value && (e.target as Element).closest('a, button')) setQuery(''); });
  element.addEventListener('keydown', (e) => {
    if (isComposing(e) || e.altKey) return;
    const stops = [query, ...results.querySelectorAll<HTMLElement>('a, button:not([hidden])')];
    const at = stops.indexOf(e.target as HTMLElement);
    if (at === 0 && e.key === 'Enter' && query.value) stops[1]?.click();
    else if (at >= 0 && (e.key === 'ArrowDown' || e.key === 'ArrowUp')) stops[at + (e.key === 'ArrowDown' ? 1 : -1)]?.focus();
    else return;
    e.preventDefault();
  });

  function update(): void {
    const matching = listMatching();
    find.hidden = !query.value.trim();
    setText(findLabel, m('searchFor', { text: query.value.trim() }));
    setChildren(spaces, rows.sync(matching, (space) => space.id, (space) => spaceRow(context, space, selected)).map((row) => row.element));
    setText(status, matching.length > 0 ? raw('') : query.value ? searchStatus ?? raw('') : m('noSpaces'));
  }
  return { element, update };
}

function spaceRow({ app, client }: Context, space: Space, selected: () => string): Part {
  const anchor = link(app, pathOfSpace(space.id), 'msg-space');
  const draw = onChange((title: Text, unread: number, mentioned: boolean, attention: boolean, muted: boolean, external: boolean, presence: Presence | undefined) => {
    const mark = (name: string, label: Text, content: Node | Text): HTMLElement => h('span', { class: name, role: 'img', label, title: label }, content);
    anchor.classList.toggle('unread', unread > 0 && !muted);
    anchor.replaceChildren(...[
      badgeAvatar(title, !space.info.peer, presence), h('span', { class: 'msg-name' }, title), botTag(space.info.peer), external && externalTag(),
      muted && mark('msg-muted', m('muted'), icon('soundOff')),
      mentioned && mark('msg-badge mention', m('mentionsYou'), raw('@')),
      unread > 0 && mark(`msg-badge count${attention ? '' : ' quiet'}`, m('unreadCount', { count: unread }), raw(unread > 99 ? '99+' : String(unread))),
    ].filter((child) => child !== false));
  });
  return {
    element: h('li', {}, anchor),
    update() {
      const { info } = space;
      draw(titleOf(client, space), info.unread, info.mentioned, needsAttention(info), info.notify === 'none', info.external, client.activity.getPresence(info.peer));
      setAttribute(anchor, 'aria-current', selected() === space.id ? 'page' : 'false');
    },
  };
}
