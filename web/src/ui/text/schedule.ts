import { extendText } from '../i18n';
import type english from './en/schedule';
import { defineText } from './translate';

/** The texts of invitations, and of editing a scheduled meeting. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/schedule.ts', { eager: true, import: 'default' })));
