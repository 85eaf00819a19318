// The list of spaces, with a search of their titles and of the directory.

import type { Ref, VNode } from 'preact';
import { sortMatches } from '../../../lib/namesearch';
import { useRef, useState } from 'preact/hooks';
import { IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { MenuButton } from '../../../ui/components/menu';
import type { MenuEntry } from '../../../ui/components/menu';
import { m } from '../../../ui/text/messaging';
import { s } from '../../../ui/text/spaces';
import { runAction, useMessaging, useSelector } from '../context';
import { NewDirectDialog, NewGroupDialog, showDialog, visitDirect } from '../dialogs';
import { isComposing, moveFocus } from '../keyboard';
import { BrowseDialog } from '../open/browse';
import { useDirectorySearch } from '../people/directorysearch';
import { PersonSummary } from '../people/labels';
import { titleOf } from '../people/names';
import { listSpacesInOrder } from './favorites';
import { isListed } from './hidden';
import { OptionsMenu } from './options';
import { SpaceList } from './spacelist';

const resultSelector = '.msg-spaces :is(a, button)';

interface SidebarProps {
  readonly selected: string;
  readonly input: Ref<HTMLInputElement>;
  readonly searchButton: Ref<HTMLButtonElement>;
  onSearch(text: string): void;
}

export function Sidebar({ selected, input, searchButton, onSearch }: SidebarProps): VNode {
  const messaging = useMessaging();
  const element = useRef<HTMLElement>(null);
  const [query, setQuery] = useState('');
  const listCreateEntries = (): MenuEntry[] => [
    { label: m('newDirect'), action: 'new-direct', glyph: 'chat', run: () => showDialog(messaging, <NewDirectDialog />) },
    { label: m('newGroup'), action: 'new-group', glyph: 'people', run: () => showDialog(messaging, <NewGroupDialog />) },
    { label: s('browse'), action: 'browse-spaces', glyph: 'search', run: () => showDialog(messaging, <BrowseDialog />) },
  ];
  const openFirstResult = (e: KeyboardEvent): void => {
    if (e.key !== 'Enter' || !query || e.altKey || isComposing(e)) return;
    e.preventDefault();
    element.current?.querySelector<HTMLElement>(resultSelector)?.click();
  };
  return (
    <nav ref={element} class="msg-sidebar" aria-label={m('spaces')} onKeyDown={(e) => moveFocus(e, `#msg-search, ${resultSelector}`)}>
      <header class="msg-bar">
        <h1>{m('title')}</h1>
        <IconButton ref={searchButton} icon="search" label={m('searchMessages')} action="search-messages" onClick={() => onSearch('')} />
        <MenuButton icon="plus" label={m('create')} action="new-conversation" entries={listCreateEntries} />
        <OptionsMenu />
      </header>
      <div class="search">
        <Icon name="search" />
        <input ref={input} class="input" id="msg-search" type="search" autocomplete="off" maxLength={100} aria-label={m('search')} placeholder={m('search')}
          value={query} onInput={(e) => setQuery(e.currentTarget.value)} onKeyDown={openFirstResult} />
      </div>
      <div class="msg-spaces" onClick={(e) => (e.target as Element).closest('a, button') && setQuery('')}>
        <Results query={query.trim()} selected={selected} onSearch={onSearch} />
      </div>
    </nav>
  );
}

function Results({ query, selected, onSearch }: { query: string } & Pick<SidebarProps, 'selected' | 'onSearch'>): VNode {
  const messaging = useMessaging();
  const spaces = useSelector((client) => {
    const all = listSpacesInOrder(client);
    if (!query) return all.filter((space) => isListed(space, selected));
    return sortMatches(all.map((space) => ({ space, name: titleOf(client, space) })), query).map(({ space }) => space);
  });
  const found = useDirectorySearch(query);
  const people = found.people.filter(({ account }) => !spaces.some((space) => space.info.peer === account));
  return (
    <>
      <SpaceList key={query} spaces={spaces} selected={selected} isRanked={query !== ''} />
      {people.length > 0 && <h2>{m('searchPeople')}</h2>}
      <ul>
        {people.map((person) => (
          <li key={person.account}>
            <button class="msg-person" type="button" onClick={() => void runAction(messaging, visitDirect(messaging, person.account))}><PersonSummary person={person} /></button>
          </li>
        ))}
      </ul>
      {query !== '' && (
        <button class="msg-person msg-find-messages" type="button" data-action="find-messages" onClick={() => onSearch(query)}>
          <Icon name="search" /><span class="msg-name">{m('searchFor', { text: query })}</span>
        </button>
      )}
      <p class="help" role="status">{spaces.length === 0 && (query ? found.status : m('noSpaces'))}</p>
    </>
  );
}
