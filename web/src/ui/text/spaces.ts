import type english from './en/spaces';
import { defineText } from './translate';

/** The texts of open spaces, favorites, pins, consented services and incomplete searches. */
export const s = defineText<typeof english>(import.meta.glob('./*/spaces.ts', { eager: true, import: 'default' }));
