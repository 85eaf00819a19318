// The origin of links that are passed on to other people. It differs from the page's origin when
// the page was opened at localhost, which means another machine to everybody else.

import { applianceOrigin, remoteAppliance } from './appliance';
import { fetchShareAddress } from './api';
import type { ShareProblem } from './wire';

let lanOrigin = '';

export function isLoopbackHost(hostname: string): boolean {
  return /^(?:(?:.+\.)?localhost\.?|127(?:\.\d+){3}|\[::1\]|0\.0\.0\.0|\[::\])$/.test(hostname);
}

/** The origin for shared links, as of the last refresh. */
export function shareOrigin(): string {
  return lanOrigin || applianceOrigin();
}

/**
 * Asks the server for its address, which changes when a laptop changes networks. Resolves to the
 * reason why other devices cannot open links, or to '' if they can.
 */
export async function refreshShareOrigin(): Promise<ShareProblem | 'unknown' | ''> {
  if (remoteAppliance() || !isLoopbackHost(location.hostname)) return '';
  const address = await fetchShareAddress().catch(() => null);
  lanOrigin = address?.url ?? '';
  return lanOrigin ? '' : address?.problem ?? 'unknown';
}
