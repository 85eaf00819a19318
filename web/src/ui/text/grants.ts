import type english from './en/grants';
import { defineText } from './translate';

/** The texts of the account page's list of links and tokens. */
export const grantText = defineText<typeof english>(import.meta.glob('./*/grants.ts', { eager: true, import: 'default' }));
