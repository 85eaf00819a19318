// Registers the service worker, from sign-in to sign-out.

import { removeServiceWorker } from '../../lib/account/sitedata';
import type { Account } from '../../lib/account/account';
import { remoteAppliance } from '../../lib/appliance';
import { language } from '../../ui/i18n';

/**
 * No page is in this scope. A push subscription belongs to its scope, so browsers that have
 * subscribed in this one keep it. Under sotto-client it is the only one: pages come from the binary.
 */
const pushScope = '/assets/push/';

/** Returns the registration that shows notifications: that of the push scope, or else the page's. */
export async function findRegistration(): Promise<ServiceWorkerRegistration | undefined> {
  return navigator.serviceWorker?.getRegistration(pushScope).catch(() => undefined);
}

async function registerWorker(scope: string): Promise<ServiceWorkerRegistration> {
  const registration = await navigator.serviceWorker.register(`/service-worker.js?lang=${language()}`, { scope });
  const starting = registration.installing ?? registration.waiting;
  while (starting && !registration.active && starting.state !== 'redundant') {
    await new Promise((resolve) => starting.addEventListener('statechange', resolve, { once: true }));
  }
  return registration;
}

export async function registerForPush(): Promise<ServiceWorkerRegistration> {
  return registerWorker(remoteAppliance() ? pushScope : (await findRegistration())?.scope ?? '/');
}

/** Lets the page load offline. Browsers refuse that in some private windows, and if they do not trust the certificate. */
export async function registerForOffline(account: Account): Promise<void> {
  if (remoteAppliance()) return;
  await registerWorker('/').catch(() => undefined);
  await unregisterIfSignedOut(account);
}

export async function unregisterIfSignedOut(account: Account): Promise<void> {
  if (!account.state.user) await removeServiceWorker().catch(() => undefined); // it holds nothing of the user's
}
