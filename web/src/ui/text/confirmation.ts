import type english from './en/confirmation';
import { defineText } from './translate';

/** The texts of the cards that confirm a sign-in. */
export const confirmationText = defineText<typeof english>(import.meta.glob('./*/confirmation.ts', { eager: true, import: 'default' }));
