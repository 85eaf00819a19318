import type english from './en/xmpp';
import { defineText } from './translate';

/** The texts of the XMPP gateway. */
export const t = defineText<typeof english>(import.meta.glob('./*/xmpp.ts', { eager: true, import: 'default' }));
