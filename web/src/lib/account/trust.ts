// Whom this browser believes to be the identity service. The appliance says so the
// first time; from then on only the service that could prove itself by the same
// certificates is spoken to, and a change is a person's decision (docs/security.md).

import { Failure } from '../api';
import { equal, fromBase64, hex, sha256 } from './bytes';
import type { Bytes } from './bytes';

export interface Known { readonly domain: string; readonly roots: readonly Bytes[] }

/** The identity service that the appliance names. */
export interface Offer {
  /** If one of the pins matches, it has only the pinned roots. */
  readonly service: Known;
  /** How it compares with the pins of sotto-client; `absent` if the appliance serves the page. */
  readonly pin: 'absent' | 'unset' | 'matches' | 'differs';
  /** The domain and the fingerprint of each pin, for display. */
  readonly pinned: readonly string[];
}

/** What the appliance says about its identity service; null if it has none. Rejects a service that sotto-client's pins exclude. */
export async function offered(get: typeof fetch): Promise<Known | null> {
  const offer = await fetchOffer(get);
  if (offer?.pin === 'differs') throw new Failure('identity_changed');
  return offer?.service ?? null;
}

/** Resolves to null if the appliance has no identity service. */
export async function fetchOffer(get: typeof fetch): Promise<Offer | null> {
  let response: Response;
  try {
    response = await get('/api/v1/identity', { credentials: 'omit', cache: 'no-store', signal: AbortSignal.timeout(10_000) });
  } catch (e) {
    throw new Failure('network', String(e));
  }
  if (response.status === 404) return null;
  if (!response.ok) throw new Failure('network', `status ${response.status}`);
  return applyPins(readKnown(await response.json().catch(() => null)), response.headers.get('sotto-identity-pins'));
}

async function applyPins(service: Known, header: string | null): Promise<Offer> {
  if (!header || header === 'none') return { service, pin: header ? 'unset' : 'absent', pinned: [] };
  const [, ...fingerprints] = await inWords(service);
  const roots = service.roots.filter((_, i) => header.split(' ').includes(`${service.domain}/${fingerprints[i]}`));
  const pinned = header.split(/[ /]/);
  return roots.length > 0 ? { service: { ...service, roots }, pin: 'matches', pinned } : { service, pin: 'differs', pinned };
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
