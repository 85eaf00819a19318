import type english from './en/push';
import { defineText } from './translate';

/** The texts of push notifications, the only section that the service worker loads. */
export const pushText = defineText<typeof english>(import.meta.glob('./*/push.ts', { eager: true, import: 'default' }));
