import type english from './en/search';
import { defineText } from './translate';

/** The texts of search operators. */
export const t = defineText<typeof english>(import.meta.glob('./*/search.ts', { eager: true, import: 'default' }));
