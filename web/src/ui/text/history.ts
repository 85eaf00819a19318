import type english from './en/history';
import { defineText } from './translate';

/** The texts of quotes, the draft's preview, the emoji picker and the file viewer. */
export const historyText = defineText<typeof english>(import.meta.glob('./*/history.ts', { eager: true, import: 'default' }));
