import type english from './en/people';
import { defineText } from './translate';

/** The texts of the fields that choose people. */
export const peopleText = defineText<typeof english>(import.meta.glob('./*/people.ts', { eager: true, import: 'default' }));
