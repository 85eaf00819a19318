import type english from './en/captionsconnector';
import { defineText } from './translate';

/** The texts of the captions connector's controls. */
export const t = defineText<typeof english>(import.meta.glob('./*/captionsconnector.ts', { eager: true, import: 'default' }));
