// The section that every page needs. It is the largest, so the client loads only the language in use.

import type english from './en/client';
import { languages } from './languages';
import type { Language } from './languages';
import { createTranslator, indexByLanguage } from './translate';
import type { Section } from './translate';

const loaders = indexByLanguage(import.meta.glob<Section>('./*/client/index.ts', { import: 'default' }));
const loaded = new Map<string, Section>();

export const t = createTranslator<keyof typeof english>(loaded);

/** Must succeed before a language is shown. */
export async function loadClientText(language: Language): Promise<void> {
  loaded.set(language, await loaders.get(language)!());
}

export async function loadAllClientText(): Promise<void> {
  await Promise.all((Object.keys(languages) as Language[]).map(loadClientText));
}
