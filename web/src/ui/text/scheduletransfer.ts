import { extendText } from '../i18n';
import type english from './en/scheduletransfer';
import { defineText } from './translate';

/** The texts of the form that changes a meeting's organizer. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/scheduletransfer.ts', { eager: true, import: 'default' })));
