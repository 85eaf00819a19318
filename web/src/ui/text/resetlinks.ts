import type english from './en/resetlinks';
import { defineText } from './translate';

/** The texts of the dialog that resets a room's links. */
export const resetLinksText = defineText<typeof english>(import.meta.glob('./*/resetlinks.ts', { eager: true, import: 'default' }));
