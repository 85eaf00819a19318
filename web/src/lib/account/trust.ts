// Whom this browser believes to be the identity service. The appliance says so the
// first time; from then on only the service that could prove itself by the same
// certificates is spoken to, and a change is a person's decision (docs/security.md).

import { Failure } from '../api';
import { equal, fromBase64, hex, sha256 } from './bytes';
import type { Bytes } from './bytes';

export interface Known { readonly domain: string; readonly roots: readonly Bytes[] }

/** What the appliance says about its identity service; null if it has none. */
export async function offered(get: typeof fetch): Promise<Known | null> {
  let response: Response;
  try {
    response = await get('/api/v1/identity', { credentials: 'omit', cache: 'no-store', signal: AbortSignal.timeout(10_000) });
  } catch (e) {
    throw new Failure('network', String(e));
  }
  if (response.status === 404) return null;
  if (!response.ok) throw new Failure('network', `status ${response.status}`);
  return readKnown(await response.json().catch(() => null));
}

/** A service as JSON names it: a domain, and certificates in base64. */
export function readKnown(said: unknown): Known {
  const { domain, roots } = (said ?? {}) as Partial<Record<keyof Known, unknown>>;
  if (typeof domain !== 'string' || !Array.isArray(roots) || roots.length === 0) throw new Failure('internal', 'no identity');
  return { domain, roots: roots.map((r) => fromBase64(String(r))) };
}

/** Whether what was known is still among what is offered. */
export function same(known: Known, now: Known): boolean {
  return known.domain === now.domain && known.roots.some((k) => now.roots.some((n) => equal(k, n)));
}

/** A service for people to compare: its domain, and the SHA-256 of each certificate as `openssl x509 -fingerprint -sha256` writes it. */
export async function inWords({ domain, roots }: Known): Promise<string[]> {
  return [domain, ...await Promise.all(roots.map(async (r) => inPairs(await sha256(r))))];
}

export function inPairs(hash: Bytes): string {
  return hex(hash).toUpperCase().replace(/..(?=.)/g, '$&:');
}
