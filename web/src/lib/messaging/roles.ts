// Has the appliance copy the moderators of a space from the KMS (docs/reference/messaging-api.md).

import { fromBase64, toBase64 } from '../account/bytes';
import type { Messaging } from '../schema';
import type { Services } from './services';
import { resourceOf } from './wire';
import type * as wire from './wire';

/** Returns the epochs before and after. Fails with `stale_epoch` if the members change meanwhile. */
export async function copyRoles({ backend, transport }: Services, space: wire.Space): Promise<{ before: number; after: number }> {
  const path = `/spaces/${space.id}/roles`;
  const { epoch, challenge } = await transport.attempt<Messaging['RoleChallenge']>('GET', path);
  const ticket = toBase64(fromBase64(await backend.kms.certifyRoles(resourceOf(space), challenge)));
  const next = await transport.attempt<Messaging['RoleChallenge']>('PUT', path, { epoch, ticket });
  return { before: epoch, after: next.epoch };
}
