// A list of suggestions that the arrow keys of a text field move through.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useUniqueId } from '../../ui/hooks';
import { readArrowStep } from './keyboard';

export interface OptionSource<T> {
  readonly items: readonly T[];
  readonly acceptsTab?: boolean;
  keyOf(item: T): string;
  onChoose(item: T): void;
  onDismiss(): void;
}

export interface Options<T> extends OptionSource<T> {
  readonly id: string;
  readonly selected: T | undefined;
  readonly inputAttributes: { 'aria-autocomplete': 'list'; 'aria-controls': string; 'aria-activedescendant': string | undefined };
  /** Reports whether the list has used the key. */
  handleKey(e: KeyboardEvent): boolean;
}

export function useOptions<T>(options: OptionSource<T>): Options<T> {
  const { items, acceptsTab, keyOf, onChoose, onDismiss } = options;
  const id = useUniqueId();
  const [index, setIndex] = useState(0);
  useLayoutEffect(() => setIndex(0), [items.map(keyOf).join()]);
  const selected = items[index];
  const handleKey = (e: KeyboardEvent): boolean => {
    if (!selected) return false;
    if (readArrowStep(e)) setIndex((index + readArrowStep(e) + items.length) % items.length);
    else if (!e.shiftKey && (e.key === 'Enter' || (e.key === 'Tab' && acceptsTab))) onChoose(selected);
    else if (e.key === 'Escape') onDismiss();
    else return false;
    e.preventDefault();
    e.stopPropagation();
    return true;
  };
  return { ...options, id, selected, handleKey, inputAttributes: { 'aria-autocomplete': 'list', 'aria-controls': id, 'aria-activedescendant': selected ? `${id}-${index}` : undefined } };
}

/** A click on the list leaves the focus in the field. */
export function OptionList<T>({ label, options, renderItem }: { label: string; options: Options<T>; renderItem(item: T): VNode }): VNode {
  const { id, items, selected, keyOf, onChoose } = options;
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    list.current?.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' });
  }, [selected && keyOf(selected)]);
  return (
    <ul ref={list} class="msg-suggestions" id={id} role="listbox" aria-label={label} hidden={items.length === 0} onMouseDown={(e) => e.preventDefault()}>
      {items.map((item, i) => (
        <li key={keyOf(item)} class="msg-person" id={`${id}-${i}`} role="option" aria-selected={item === selected} onClick={() => onChoose(item)}>
          {renderItem(item)}
        </li>
      ))}
    </ul>
  );
}
