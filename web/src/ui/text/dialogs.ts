import { extendText } from '../i18n';
import type english from './en/dialogs';
import { defineText } from './translate';

/** The texts of a meeting's secondary dialogs and panels. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/dialogs.ts', { eager: true, import: 'default' })));
export type Key = Parameters<typeof t>[0];
