import { extendText } from '../i18n';
import type english from './en/viewer';
import { defineText } from './translate';

/** The texts of a broadcast's page. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/viewer.ts', { eager: true, import: 'default' })));
export type Key = Parameters<typeof t>[0];
