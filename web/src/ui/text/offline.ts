import type english from './en/offline';
import { defineText } from './translate';

/** The texts about the connection, upgrades and installing the application. */
export const t = defineText<typeof english>(import.meta.glob('./*/offline.ts', { eager: true, import: 'default' }));
