import type english from './en/calendar';
import { defineText } from './translate';

/** The texts of meetings in spaces, the calendar connector and the feed. */
export const t = defineText<typeof english>(import.meta.glob('./*/calendar.ts', { eager: true, import: 'default' }));
