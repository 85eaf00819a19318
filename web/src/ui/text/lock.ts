import { extendText } from '../i18n';
import type english from './en/lock';
import { defineText } from './translate';

/** The texts of the lock screen. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/lock.ts', { eager: true, import: 'default' })));
