// Obtains the trust roots of the organization's KMS from its identity service, to verify the
// certificates of connectors (docs/reference/e2ee-protocol.md#connector-certificates).

import { Failure } from '../api';
import type { Bytes } from './bytes';
import { verifyIdentity } from './channel';
import { askIdentityService } from './issuer';
import type { IdentityService, IssuerSource } from './issuer';
import { fetchIdentityFrame } from './line';
import { readKnown } from './trust';
import type { Known } from './trust';

export interface KmsTrust extends Known {
  /** The identity service that names the KMS. */
  readonly service: IdentityService;
  /** That service's clock minus the local clock. */
  readonly clockOffsetMs: number;
  /** The X.509 chain of the KMS's identity frame; empty if it was not asked for or is unavailable. */
  readonly chain: readonly Bytes[];
}

/** Without `withChain` it works while the KMS is down. */
export async function fetchKmsTrust(source: IssuerSource, withChain: boolean): Promise<KmsTrust> {
  const trust = await askIdentityService(source, async (client, { service, clockOffsetMs }) => {
    // The address of a bot names its organization, whose domain need not be one of its mail domains.
    const address = `connector@${service.domain}.bot.invalid`;
    const { kms } = await client.request<{ kms?: unknown }>('GET', `/v1/bootstrap?email=${encodeURIComponent(address)}`);
    if (!kms) throw new Failure('no_keys');
    return { ...readKnown(kms), service, clockOffsetMs, chain: [] };
  });
  if (!withChain) return trust;
  try {
    const frame = await fetchIdentityFrame(`${source.origin.replace(/^http/, 'ws')}/kms/${trust.domain}`, 'sotto.kms.v1', source.connect);
    return { ...trust, chain: (await verifyIdentity({ service: 'kms', domain: trust.domain, roots: trust.roots }, frame, Date.now() + trust.clockOffsetMs)).chain ?? [] };
  } catch {
    return trust;
  }
}
