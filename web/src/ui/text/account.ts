import { extendText } from '../i18n';
import type english from './en/account';
import { defineText } from './translate';

/** The texts of the account pages. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/account.ts', { eager: true, import: 'default' })));
export type Key = Parameters<typeof t>[0];
