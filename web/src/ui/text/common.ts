import type english from './en/common';
import { defineText } from './translate';

/** The words that many pages of the console use. */
export const common = defineText<typeof english>(import.meta.glob('./*/common.ts', { eager: true, import: 'default' }));
