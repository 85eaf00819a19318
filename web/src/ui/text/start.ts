import { extendText } from '../i18n';
import type english from './en/start';
import { defineText } from './translate';

/** The texts of the home page and of scheduling. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/start.ts', { eager: true, import: 'default' })));
export type Key = Parameters<typeof t>[0];
