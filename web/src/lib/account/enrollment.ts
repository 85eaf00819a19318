// The enrollment of a managed device (docs/administer/policy.md). The page reads the organization's token, and
// the agent presents it with the device key.

import { failureOf } from '../api';
import type { Device } from './device';
import type { Identity } from './identity';

/** navigator.managed, of the WICG Managed Configuration API. */
interface ManagedData extends EventTarget { getManagedConfiguration(keys: string[]): Promise<Record<string, unknown>> }

const storageKey = 'sotto.enrollment';
/** The service forgets a key that has not signed in within an hour. */
const repeatMs = 30 * 60_000;

/** Returns the token of the enrollment link that this browser has last opened. */
function readLinkToken(): string {
  try {
    const token = /^#enroll=(se1\.\w{26,64})$/.exec(location.hash)?.[1];
    if (token) {
      history.replaceState(history.state, '', location.pathname + location.search);
      localStorage.setItem(storageKey, token);
    }
    return localStorage.getItem(storageKey) ?? '';
  } catch {
    return '';
  }
}

/** Calls the listener with the enrollment token or '', and again when that may have changed. */
export function followEnrollmentToken(listener: (token: string) => void): void {
  const { managed } = navigator as { managed?: ManagedData };
  const readToken = async (): Promise<void> => {
    const fallback = readLinkToken();
    const token = (await managed?.getManagedConfiguration(['enrollmentToken']).catch(() => undefined))?.['enrollmentToken'];
    listener(typeof token === 'string' ? token : fallback);
  };
  managed?.addEventListener('managedconfigurationchange', readToken);
  addEventListener('hashchange', () => { if (location.hash.startsWith('#enroll=')) void readToken(); });
  void readToken();
}

/** Forgets the token of an enrollment link, so that later page loads do not present it. */
export function forgetLinkToken(token: string): void {
  if (readLinkToken() === token) localStorage.removeItem(storageKey);
}

export class Enrollment {
  private last = { subject: '', at: 0 };

  /** Rejects only if the service is unavailable. A refused token leaves the device as it is. */
  async enrollKey(identity: Pick<Identity, 'request'>, device: Device, token = '', onRefused?: (token: string) => void): Promise<void> {
    const subject = token + device.jwk.x;
    if (!token || (subject === this.last.subject && Date.now() - this.last.at < repeatMs)) return;
    await identity.request('PUT', '/v1/session/enrollment', { body: { token }, device }).catch((e: unknown) => {
      if (['network', 'interrupted', 'busy'].includes(failureOf(e).code)) throw e;
      if (failureOf(e).code === 'forbidden') onRefused?.(token);
    });
    this.last = { subject, at: Date.now() };
  }
}
