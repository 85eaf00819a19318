// A list of people that the arrow keys of a text field move through.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Person } from '../../../lib/messaging/directory';
import { useUniqueId } from '../../../ui/hooks';
import { readArrowStep } from '../keyboard';
import { PersonSummary } from './labels';

interface SuggestionOptions {
  readonly people: readonly Person[];
  readonly acceptsTab?: boolean;
  onChoose(person: Person): void;
  onDismiss(): void;
}

export interface Suggestions extends SuggestionOptions {
  readonly id: string;
  readonly selected: Person | undefined;
  readonly inputAttributes: { 'aria-autocomplete': 'list'; 'aria-controls': string; 'aria-activedescendant': string | undefined };
  /** Reports whether the list has used the key. */
  handleKey(e: KeyboardEvent): boolean;
}

export function useSuggestions(options: SuggestionOptions): Suggestions {
  const { people, acceptsTab, onChoose, onDismiss } = options;
  const id = useUniqueId();
  const [index, setIndex] = useState(0);
  useLayoutEffect(() => setIndex(0), [people.map(({ account }) => account).join()]);
  const selected = people[index];
  const handleKey = (e: KeyboardEvent): boolean => {
    if (!selected) return false;
    if (readArrowStep(e)) setIndex((index + readArrowStep(e) + people.length) % people.length);
    else if (!e.shiftKey && (e.key === 'Enter' || (e.key === 'Tab' && acceptsTab))) onChoose(selected);
    else if (e.key === 'Escape') onDismiss();
    else return false;
    e.preventDefault();
    e.stopPropagation();
    return true;
  };
  return { ...options, id, selected, handleKey, inputAttributes: { 'aria-autocomplete': 'list', 'aria-controls': id, 'aria-activedescendant': selected && `${id}-${index}` } };
}

/** A click on the list leaves the focus in the field. */
export function SuggestionList({ label, suggestions: { id, people, selected, onChoose } }: { label: string; suggestions: Suggestions }): VNode {
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    list.current?.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' });
  }, [selected?.account]);
  return (
    <ul ref={list} class="msg-suggestions" id={id} role="listbox" aria-label={label} hidden={people.length === 0} onMouseDown={(e) => e.preventDefault()}>
      {people.map((person, i) => (
        <li key={person.account} class="msg-person" id={`${id}-${i}`} role="option" aria-selected={person === selected} onClick={() => onChoose(person)}>
          <PersonSummary person={person} />
        </li>
      ))}
    </ul>
  );
}
