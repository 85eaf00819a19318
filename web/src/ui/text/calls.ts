import type english from './en/calls';
import { defineText } from './translate';

/** The texts of calls in spaces. */
export const c = defineText<typeof english>(import.meta.glob('./*/calls.ts', { eager: true, import: 'default' }));
