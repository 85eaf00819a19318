// Keeps the document from being unloaded by accident during a meeting. `beforeunload` covers
// reloading and closing. Back also needs a history entry, because iOS ignores that event.

import { confirmUnload } from '../lib/unload';

const marker = 'before-meeting';

export class BackGuard {
  /** Inserts a history entry with this URL before the current one. The browser then asks before unloading, until `release`. */
  insert(url: string): void {
    const { href } = location;
    history.replaceState(marker, '', url);
    history.pushState(null, '', href);
    addEventListener('beforeunload', confirmUnload);
  }

  /** Reports whether the user has gone back to that entry. The caller must then push another. */
  intercept({ state }: PopStateEvent): boolean {
    return state === marker;
  }

  release(): void {
    removeEventListener('beforeunload', confirmUnload);
  }
}
