// The installed application: the menu entry that installs it, and the badge on its icon.

import type { MenuEntry } from '../../ui/components/menu';
import { t } from '../../ui/text/offline';
import { installPrompt } from './installprompt';

export function listInstallEntries(): MenuEntry[] {
  const offer = installPrompt.get();
  const run = (): void => {
    installPrompt.set(null); // the browser makes a new offer if the user declines
    offer?.prompt().catch(() => undefined);
  };
  return offer ? [{ label: t('install'), action: 'install', glyph: 'download', run }] : [];
}

let shownCount = -1;

/** A count of 0 removes the badge. */
export function setAppBadge(count: number): void {
  if (count !== shownCount) navigator.setAppBadge?.(count).catch(() => undefined); // not installed, or not permitted
  shownCount = count;
}
