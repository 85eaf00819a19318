// The people that a text field suggests.

import type { VNode } from 'preact';
import type { Person } from '../../../lib/messaging/directory';
import { OptionList, useOptions } from '../options';
import type { OptionSource, Options } from '../options';
import { PersonSummary } from './labels';

export function useSuggestions({ people, ...source }: Omit<OptionSource<Person>, 'items' | 'keyOf'> & { people: readonly Person[] }): Options<Person> {
  return useOptions({ ...source, items: people, keyOf: ({ account }) => account });
}

export function SuggestionList({ label, suggestions }: { label: string; suggestions: Options<Person> }): VNode {
  return <OptionList label={label} options={suggestions} renderItem={(person) => <PersonSummary person={person} />} />;
}
