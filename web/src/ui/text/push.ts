// The texts of push notifications. The service worker reads them directly, because `defineText` would load Preact.

import type english from './en/push';

const files = import.meta.glob<typeof english>('./*/push.ts', { eager: true, import: 'default' });

/** Returns the texts in the requested language, or else in English. */
export function findPushText(requested: string): { lang: string; texts: typeof english } {
  const texts = files[`./${requested}/push.ts`];
  return texts ? { lang: requested, texts } : findPushText('en');
}
