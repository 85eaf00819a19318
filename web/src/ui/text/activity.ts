import type english from './en/activity';
import { defineText } from './translate';

/** The texts of read state, mentions and presence. */
export const activityText = defineText<typeof english>(import.meta.glob('./*/activity.ts', { eager: true, import: 'default' }));
