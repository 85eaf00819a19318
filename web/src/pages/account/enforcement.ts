// Applies the application lock, the restriction of unmanaged devices and the renewal of single sign-on to a page.

import type { Account } from '../../lib/account/account';
import { isCovered } from '../../lib/account/applock';
import { mayExport, setRestricted } from '../../lib/account/restriction';
import { awaitFinalWork, forceReload } from '../../lib/unload';
import { closeDialog } from '../../ui/components/dialog';
import { showToast } from '../../ui/components/toast';
import { t } from '../../ui/i18n';

function blockExport(event: Event): void {
  // The menu of a text field is needed for pasting and spelling.
  if (mayExport() || (event.type === 'contextmenu' && (event.target as Element).matches?.('input, textarea'))) return;
  event.preventDefault();
  if (event.type === 'copy' || event.type === 'cut') showToast(t('error.device_restricted'));
}

/** Notifications of an open page name their senders. */
async function closeNotifications(): Promise<void> {
  for (const registration of await navigator.serviceWorker.getRegistrations()) {
    for (const notification of await registration.getNotifications()) notification.close();
  }
}

/**
 * A locked page reloads, which drops its keys and decrypted content, unless it is in a meeting.
 * Call the result when a meeting may have ended.
 */
export function enforceDevicePolicy(account: Account, isInMeeting = (): boolean => false): () => void {
  for (const type of ['copy', 'cut', 'dragstart', 'contextmenu']) addEventListener(type, blockExport, { capture: true });
  let covered: Promise<unknown> | undefined;
  let reloading = false;
  let renewal: Promise<void> | undefined;
  const enforce = (): void => {
    const { lock, user, restricted = false, providerDueAt } = account.state;
    if (providerDueAt !== undefined) renewal ??= import('./renewal').then((module) => module.followRenewal(account));
    setRestricted(restricted);
    document.documentElement.classList.toggle('restricted', restricted);
    if (!user || !isCovered(lock)) {
      [covered, reloading] = [undefined, false];
      return;
    }
    if (!covered) closeDialog();
    covered ??= closeNotifications().catch(() => undefined);
    if (lock !== 'locked' || reloading || isInMeeting()) return;
    reloading = true;
    void covered.then(awaitFinalWork).then(forceReload);
  };
  account.store.subscribe(enforce);
  return enforce;
}
