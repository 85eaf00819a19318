import type english from './en/photo';
import { defineText } from './translate';

/** The texts of the profile photo. */
export const p = defineText<typeof english>(import.meta.glob('./*/photo.ts', { eager: true, import: 'default' }));
