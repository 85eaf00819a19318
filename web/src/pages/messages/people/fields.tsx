// Fields that find people in the directory.

import type { ComponentChildren, Ref, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Person } from '../../../lib/messaging/directory';
import { omitMatches, rankName, ranks } from '../../../lib/namesearch';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { useMessaging } from '../context';
import { isComposing } from '../keyboard';
import { useDirectorySearch } from './directorysearch';
import { ExternalTag } from './labels';
import { isExternal } from './names';
import { SuggestionList, useSuggestions } from './suggestions';

interface PersonFieldProps {
  readonly input?: Ref<HTMLInputElement>;
  /** The accounts that are not offered. */
  readonly excluded: readonly string[];
  readonly children?: ComponentChildren;
  onChoose(person: Person): void;
}

export function PersonField({ input, excluded, children, onChoose }: PersonFieldProps): VNode {
  const [{ query, dismissed, entered }, setState] = useState<{ query: string; dismissed: boolean; entered?: boolean }>({ query: '', dismissed: false });
  const { people, status } = useDirectorySearch(query);
  const offered = omitMatches(people, query, ({ account }) => excluded.includes(account));
  const choosePerson = (person: Person): void => {
    setState({ query: '', dismissed: false });
    onChoose(person);
  };
  const suggestions = useSuggestions({ people: dismissed ? [] : offered, onDismiss: () => setState({ query, dismissed: true }), onChoose: choosePerson });
  // Enter before the suggestions have arrived chooses only the owner of the typed address.
  const addressee = entered ? offered.find((person) => rankName(person, query) === ranks.address) : undefined;
  useEffect(() => {
    if (addressee) choosePerson(addressee);
  }, [addressee]);
  const handleKey = (e: KeyboardEvent): void => {
    // An unfinished query does not submit the form.
    if (isComposing(e) || suggestions.handleKey(e) || e.key !== 'Enter' || query === '') return;
    e.preventDefault();
    setState({ query, dismissed, entered: true });
  };
  return (
    <div class="field">
      <label for="msg-people">{m('people')}</label>
      {children}
      <input ref={input} class="input" id="msg-people" type="text" role="combobox" autocomplete="off" placeholder={m('peoplePlaceholder')} maxLength={100}
        aria-expanded={suggestions.items.length > 0} {...suggestions.inputAttributes}
        value={query} onInput={(e) => setState({ query: e.currentTarget.value, dismissed: false })} onKeyDown={handleKey} />
      <SuggestionList label={m('people')} suggestions={suggestions} />
      <p class="help" role="status">{status}</p>
    </div>
  );
}

interface PeopleFieldProps {
  readonly excluded: readonly string[];
  readonly value: readonly Person[];
  onChange(people: readonly Person[]): void;
}

export function PeopleField({ excluded, value, onChange }: PeopleFieldProps): VNode {
  const { client } = useMessaging();
  const input = useRef<HTMLInputElement>(null);
  const removePerson = (account: string): void => {
    onChange(value.filter((person) => person.account !== account));
    input.current?.focus();
  };
  return (
    <PersonField input={input} excluded={[...excluded, ...value.map(({ account }) => account)]} onChoose={(person) => onChange([...value, person])}>
      <div class="row" hidden={value.length === 0}>
        {value.map(({ account, name }) => (
          <button key={account} class="msg-chip" type="button" aria-label={m('deselect', { name })} onClick={() => removePerson(account)}>
            {name}{isExternal(client, account) && <ExternalTag />}<Icon name="close" />
          </button>
        ))}
      </div>
    </PersonField>
  );
}
