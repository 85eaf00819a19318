import type english from './en/assistant';
import { defineText } from './translate';

const sections = import.meta.glob<typeof english>('./*/assistant.ts', { eager: true, import: 'default' });

/** The texts of the assistant. */
export const t = defineText<typeof english>(sections);

export const listTranslations = (key: keyof typeof english): string[] => Object.values(sections).map((section) => section[key]);
