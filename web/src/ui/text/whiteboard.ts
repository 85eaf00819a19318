import type english from './en/whiteboard';
import { defineText } from './translate';

/** The texts of an open whiteboard. */
export const w = defineText<typeof english>(import.meta.glob('./*/whiteboard.ts', { eager: true, import: 'default' }));
