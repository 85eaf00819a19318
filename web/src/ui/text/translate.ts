// Looks up interface text. A catalog is a directory for one language, and a section is a file that
// every catalog has. English defines the keys.

import { language } from '../language';
import { dropHonorifics } from './honorifics';

declare const brand: unique symbol;
/** A string that comes from a catalog, or that `raw` has marked as data. */
export type Text = string & { readonly [brand]: true };

export type Section = Readonly<Record<string, string>>;
export type Values = Readonly<Record<string, string | number>>;

export interface Translate<Key extends string> {
  /** Returns the text in the current language, with its {placeholders} filled in. */
  (key: Key, values?: Values): Text;
  has(key: string): key is Key;
  /** Translates a value from the server, such as a state, by the key `prefix.value`. An unknown value is returned as it is. */
  value(prefix: string, value: string): Text;
  readonly keys: readonly Key[];
}

function fillPlaceholders(text: string, values: Values): string {
  return dropHonorifics(text, values).replace(/\{(\w+)\}/g, (placeholder, name: string) => String(values[name] ?? placeholder));
}

/** Returns the translator of a section. `files` is the result of `import.meta.glob` for the section's file in every catalog. */
export function defineText<English, Key extends string = keyof English & string>(files: Record<string, Section>): Translate<Key> {
  const sections = new Map(Object.entries(files).map(([path, section]) => [/\/([a-z]{2,3})\//.exec(path)?.[1], section]));
  const english = sections.get('en') ?? {};
  const translate = (key: Key, values?: Values): Text => {
    const text = sections.get(language())?.[key] ?? '';
    return (values ? fillPlaceholders(text, values) : text) as Text;
  };
  const has = (key: string): key is Key => Object.hasOwn(english, key);
  const value = (prefix: string, name: string): Text => {
    const key = `${prefix}.${name}`;
    return has(key) ? translate(key) : name as Text;
  };
  return Object.assign(translate, { has, value, keys: Object.keys(english) as Key[] });
}
