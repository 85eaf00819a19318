// Fields that find people in the directory.

import type { ComponentChildren, RefObject, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Person } from '../../../lib/messaging/directory';
import { omitMatches, rankName, ranks } from '../../../lib/namesearch';
import { Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { useTypedPeople } from '../../../ui/components/typedpeople';
import { m } from '../../../ui/text/messaging';
import { useMessaging } from '../context';
import { isComposing } from '../keyboard';
import { useDirectorySearch } from './directorysearch';
import { ExternalTag } from './labels';
import { isExternal } from './names';
import { SuggestionList, useSuggestions } from './suggestions';

interface PersonFieldProps {
  readonly input?: RefObject<HTMLInputElement | null>;
  /** The accounts that are not offered. */
  readonly excluded: readonly string[];
  readonly children?: ComponentChildren;
  onChoose(...people: Person[]): void;
}

export function PersonField({ input: givenInput, excluded, children, onChoose }: PersonFieldProps): VNode {
  const { client } = useMessaging();
  const ownInput = useRef<HTMLInputElement>(null);
  const input = givenInput ?? ownInput;
  const [{ query, dismissed, entered }, setState] = useState<{ query: string; dismissed: boolean; entered?: boolean }>({ query: '', dismissed: false });
  const { people, status } = useDirectorySearch(query);
  const offered = omitMatches(people, query, ({ account }) => excluded.includes(account));
  const choosePerson = (...chosen: Person[]): void => {
    setState({ query: '', dismissed: false });
    onChoose(...chosen);
  };
  const problem = useTypedPeople({
    input, text: query, find: (address) => client.directory.find(address), onResolve: (found) => choosePerson(...found.filter(({ account }) => account !== client.account)),
  });
  const suggestions = useSuggestions({ people: dismissed ? [] : offered, onDismiss: () => setState({ query, dismissed: true }), onChoose: (person) => choosePerson(person) });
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
      <input ref={input} class="input" id="msg-people" type="text" role="combobox" autocomplete="off" placeholder={m('peoplePlaceholder')} maxLength={2000}
        aria-expanded={suggestions.items.length > 0} {...suggestions.inputAttributes}
        value={query} onInput={(e) => setState({ query: e.currentTarget.value, dismissed: false })} onKeyDown={handleKey} />
      <SuggestionList label={m('people')} suggestions={suggestions} />
      <p class="help" role="status">{problem ? '' : status}</p>
      {problem && <Notice tone="danger" title={problem} />}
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
    <PersonField input={input} excluded={[...excluded, ...value.map(({ account }) => account)]}
      onChoose={(...chosen) => onChange([...value, ...chosen.filter(({ account }) => !value.some((other) => other.account === account))])}>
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
