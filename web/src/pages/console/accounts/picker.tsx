// A form field that selects several values from the results of a search (an ARIA combobox).

import type { VNode } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { isComposing } from '../../../ui/keyboard';
import { consoleText } from '../../../ui/text/console';
import { ErrorNotice, common, useDebounced, useQuery } from '../ui';
import type { Binding } from '../ui';
import './picker.css';

const shared = consoleText('accounts/shared');

export interface Choice { readonly value: string; readonly label: string; readonly detail?: string; readonly isDeleted?: boolean }

export interface ChoiceSource {
  search(text: string): Promise<readonly Choice[]>;
  /** Returns the labels of stored values. It may omit those that no longer exist. */
  describe(values: readonly string[]): Promise<readonly Choice[]>;
}

interface PickerProps extends Binding<readonly string[]> {
  readonly label: string;
  readonly help?: string;
  readonly required?: boolean;
  readonly source: ChoiceSource;
}

const maxChoices = 8;

/** Returns the label, and marks an account that no longer exists. */
export const formatChoice = ({ label, isDeleted }: Choice): string => (isDeleted ? shared('deletedName', { name: label }) : label);

export function Picker({ label, help, name, value, onChange, required, source }: PickerProps): VNode {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState('');
  const [focused, setFocused] = useState(false);
  const [active, setActive] = useState(0);
  const picked = useRef(new Map<string, Choice>());
  const text = useDebounced(typed.trim(), 150);
  const found = useQuery(async () => (text ? source.search(text) : []), [text]);
  const unnamed = value.filter((item) => !picked.current.has(item));
  const described = useQuery(async () => (unnamed.length > 0 ? source.describe(unnamed) : []), [unnamed]);
  for (const choice of described.data ?? []) picked.current.set(choice.value, choice);

  const settled = text !== '' && text === typed.trim() && found.data !== undefined;
  const choices = settled && focused ? (found.data ?? []).filter((choice) => !value.includes(choice.value)).slice(0, maxChoices) : [];
  const changeText = (next: string): void => {
    setTyped(next);
    setActive(0);
  };
  const pick = (choice: Choice | undefined): void => {
    if (!choice) return;
    picked.current.set(choice.value, choice);
    onChange([...value, choice.value]);
    changeText('');
  };
  const handleKey = (event: KeyboardEvent): void => {
    if (!typed || isComposing(event)) return;
    if (event.key === 'Enter') pick(choices[active]);
    else if (event.key === 'Escape') changeText('');
    else if (event.key === 'ArrowDown' || event.key === 'ArrowUp') setActive((active + choices.length + (event.key === 'ArrowUp' ? -1 : 1)) % (choices.length || 1));
    else return;
    event.preventDefault();
  };
  const remove = (item: string): void => {
    onChange(value.filter((other) => other !== item));
    input.current?.focus();
  };
  // Text that is not picked would be ignored, which would widen a search or a policy unnoticed.
  input.current?.setCustomValidity(typed.trim() ? shared('pickOrClear') : '');

  return (
    <div class="field">
      <label for={id}>{label}</label>
      <div class="picker">
        <input class="input" ref={input} id={id} name={name} type="text" role="combobox" autocomplete="off" spellcheck={false} placeholder={common('search')} value={typed}
          required={required && value.length === 0} aria-autocomplete="list" aria-expanded={choices.length > 0} aria-controls={`${id}-list`}
          aria-activedescendant={choices[active] && `${id}-${active}`} aria-describedby={`${id}-help`}
          onInput={(event) => changeText(event.currentTarget.value)} onKeyDown={handleKey} onFocus={() => setFocused(true)} onBlur={() => setFocused(false)} />
        <ul id={`${id}-list`} role="listbox" aria-label={label} tabIndex={-1} hidden={choices.length === 0} onMouseDown={(event) => event.preventDefault()}>
          {choices.map((choice, index) => (
            <li key={choice.value} id={`${id}-${index}`} role="option" aria-selected={index === active} onClick={() => pick(choice)}>
              {formatChoice(choice)}<span class="help">{choice.detail}</span>
            </li>
          ))}
        </ul>
      </div>
      {value.length > 0 && (
        <ul class="chips">
          {value.map((item) => {
            const choice = picked.current.get(item) ?? { value: item, label: item };
            const shown = formatChoice(choice);
            return <li key={item} title={choice.detail}>{shown}<button type="button" aria-label={shared('removeItem', { name: shown })} onClick={() => remove(item)}>×</button></li>;
          })}
        </ul>
      )}
      <ErrorNotice error={found.error} />
      <p class="help" id={`${id}-help`} role="status" hidden={!help && !settled}>{settled && found.data?.length === 0 ? common('noMatches') : help}</p>
    </div>
  );
}
