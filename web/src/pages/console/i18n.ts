// The console's language, and the text tables that each page defines for itself.

import { preference, remember } from '../../lib/settings';
import { Signal } from '../../ui/signal';

export type Language = 'en' | 'ja';

function detectLanguage(): Language {
  const tags = [preference('language'), ...(globalThis.navigator?.languages ?? [])].map((tag) => tag.toLowerCase().split('-')[0]);
  return tags.find((tag) => tag === 'en' || tag === 'ja') ?? 'en';
}

export const language = new Signal<Language>(detectLanguage());

export function setLanguage(value: Language): void {
  remember('language', value);
  language.set(value);
}

export type TextTable<Key extends string> = Readonly<Record<Key, readonly [english: string, japanese: string]>>;

export interface Translate<Key extends string> {
  /** Returns the text in the current language, with its {placeholders} filled in. */
  (key: Key, values?: Readonly<Record<string, string | number>>): string;
  /** Translates a value from the server, such as a state, by the key `prefix.value`. An unknown value is returned as it is. */
  value(prefix: string, value: string): string;
  readonly table: TextTable<Key>;
}

/** Defines texts as `key: [English, Japanese]`, in a file whose name ends in `text.ts`. */
export function defineText<Key extends string>(table: TextTable<Key>): Translate<Key> {
  const translate = (key: Key, values: Readonly<Record<string, string | number>> = {}): string =>
    table[key][language.get() === 'ja' ? 1 : 0].replace(/\{(\w+)\}/g, (placeholder, name: string) => String(values[name] ?? placeholder));
  const value = (prefix: string, name: string): string => (Object.hasOwn(table, `${prefix}.${name}`) ? translate(`${prefix}.${name}` as Key) : name);
  return Object.assign(translate, { value, table });
}
