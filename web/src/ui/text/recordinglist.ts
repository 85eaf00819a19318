import { extendText } from '../i18n';
import type english from './en/recordinglist';
import { defineText } from './translate';

/** The texts of the list of recordings and its dialogs. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/recordinglist.ts', { eager: true, import: 'default' })));
export type Key = Parameters<typeof t>[0];
