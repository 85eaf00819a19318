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

/** `files` is the result of `import.meta.glob` for a section's file in every catalog. */
export function indexByLanguage<T>(files: Record<string, T>): Map<string, T> {
  return new Map(Object.entries(files).map(([path, file]) => [/\/([a-z]{2,3})\//.exec(path)?.[1] ?? '', file]));
}

/** Returns the translator of a section that is loaded in all languages. */
export function defineText<English, Key extends string = keyof English & string>(files: Record<string, Section>): Translate<Key> {
  return createTranslator(indexByLanguage(files));
}

/** Languages may be added to `sections` later. One that is missing falls back to any other. */
export function createTranslator<Key extends string>(sections: ReadonlyMap<string, Section>): Translate<Key> {
  const getSection = (): Section => sections.get(language()) ?? sections.values().next().value ?? {};
  const translate = (key: Key, values?: Values): Text => {
    const text = getSection()[key] ?? '';
    return (values ? fillPlaceholders(text, values) : text) as Text;
  };
  const has = (key: string): key is Key => Object.hasOwn(getSection(), key);
  const value = (prefix: string, name: string): Text => {
    const key = `${prefix}.${name}`;
    return has(key) ? translate(key) : name as Text;
  };
  return Object.defineProperty(Object.assign(translate, { has, value }), 'keys', { get: () => Object.keys(getSection()) }) as Translate<Key>;
}
