import type english from '../text/en/common';
import { defineText } from '../text/translate';

/** Texts of the shared components, and words that many pages use. */
export const common = defineText<typeof english>(import.meta.glob('../text/*/common.ts', { eager: true, import: 'default' }));
