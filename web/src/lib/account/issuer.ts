// Obtains the identity service's signing keys over the secure channel, which the appliance can
// relay but not alter (docs/reference/identity-api.md §10).

import { Failure } from '../api';
import { base64url, concat, fromBase64, integer, sha256, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { Identity } from './identity';
import type { Way } from './line';
import type { Known } from './trust';

/** The identity service whose attestations a client accepts. */
export interface IdentityService {
  readonly domain: string;
  /** Identifies the domain and its trust roots: 22 characters per root, joined with dots. */
  readonly fingerprint: string;
  /**
   * Why the client trusts it.
   * - `account`: the browser pinned it at a sign-in.
   * - `fingerprint`: it matches the fingerprint in the link or in the SDK's options.
   * - `server`: only the meeting server names it.
   */
  readonly basis: 'account' | 'fingerprint' | 'server';
}

export interface Issuer {
  readonly service: IdentityService;
  /** Ed25519 public keys. */
  readonly keys: readonly Bytes[];
  /** The service's clock minus the local clock. */
  readonly clockOffsetMs: number;
}

export interface IssuerSource {
  readonly known: Known;
  /** Whether `known` was pinned at a sign-in. A pin takes precedence over `expected`. */
  readonly pinned: boolean;
  /** The fingerprint that the service must have; empty if none is known. */
  readonly expected: string;
  readonly origin: string;
  readonly connect?: Way['connect'];
}

const fingerprintBytes = 16;

const rootFingerprints = ({ domain, roots }: Known) =>
  Promise.all(roots.map(async (root) => base64url((await sha256(concat(utf8(domain), integer(0, 1), root))).subarray(0, fingerprintBytes))));

export async function fingerprintOf(known: Known): Promise<string> {
  return (await rootFingerprints(known)).join('.');
}

/** Rejects with `identity_changed` if the service does not have the expected fingerprint. */
export function fetchIssuer(source: IssuerSource): Promise<Issuer> {
  return askIdentityService(source, async (_, issuer) => issuer);
}

/** Fetches the issuer, and lets `ask` make further requests to the same service. */
export async function askIdentityService<T>({ known, pinned, expected, origin, connect }: IssuerSource, ask: (client: Identity, issuer: Issuer) => Promise<T>): Promise<T> {
  const basis = pinned ? 'account' : expected ? 'fingerprint' : 'server';
  const trusted = basis === 'fingerprint' ? await keepExpectedRoots(known, expected) : known;
  const client = new Identity(trusted, origin, connect);
  try {
    // The channel authenticates the document, so its own signature adds nothing.
    const [, payload = ''] = (await client.request<string>('GET', '/v1/issuer')).split('.');
    const { at, keys } = JSON.parse(new TextDecoder().decode(fromBase64(payload))) as { at: string; keys: string[] };
    const clockOffsetMs = Date.parse(at) - Date.now();
    return await ask(client, { service: { domain: trusted.domain, fingerprint: await fingerprintOf(trusted), basis }, keys: keys.map(fromBase64), clockOffsetMs });
  } finally {
    client.close();
  }
}

// The server may offer a root of its own beside the right one.
export async function keepExpectedRoots(known: Known, expected: string): Promise<Known> {
  const offered = await rootFingerprints(known);
  const roots = known.roots.filter((_, i) => expected.split('.').includes(offered[i]!));
  if (roots.length === 0) throw new Failure('identity_changed', 'the identity service does not have the expected fingerprint');
  return { domain: known.domain, roots };
}
