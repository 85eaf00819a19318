// The language of the page, for the web client and the console.

import { useStore } from './hooks';
import { Signal } from './signal';
import { languages } from './text/languages';
import type { Language } from './text/languages';

export { languages };
export type { Language };

const current = new Signal<Language>('en');

export function language(): Language {
  return current.get();
}

export function setLanguage(value: Language): void {
  current.set(value);
}

/** Returns the language, and renders the component again when it changes. */
export function useLanguage(): Language {
  return useStore(current);
}

/** Returns the first supported language of `requested` (?lang= or a saved choice), the browser's preferences, and English. */
export function pickLanguage(requested: string | null, preferred: readonly string[]): Language {
  const subtags = [requested ?? '', ...preferred].map((tag) => tag.toLowerCase().split('-')[0] ?? '');
  return subtags.find((subtag): subtag is Language => Object.hasOwn(languages, subtag)) ?? 'en';
}
