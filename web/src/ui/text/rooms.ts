import type english from './en/rooms';
import { defineText } from './translate';

/** The texts with which owners manage their rooms. */
export const roomsText = defineText<typeof english>(import.meta.glob('./*/rooms.ts', { eager: true, import: 'default' }));
