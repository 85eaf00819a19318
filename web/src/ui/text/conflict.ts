import type english from './en/conflict';
import { defineText } from './translate';

/** What a form says about another person's change. */
export const conflictText = defineText<typeof english>(import.meta.glob('./*/conflict.ts', { eager: true, import: 'default' }));
