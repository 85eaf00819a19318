// Decides who in the meeting of a space is marked as not being one of its members.

import { memberOf } from '../../../lib/e2ee/status';
import { findParticipant } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import { Signal } from '../../../ui/signal';

/** The verified accounts in the meeting that the KMS does not list in its space. Null unless the user is a member. */
export const unlistedAccounts = new Signal<readonly string[] | null>(null);

/** The node can add a mark, but cannot remove one that follows from a key holder's identity. */
export function isNonMember(s: Pick<State, 'door' | 'people' | 'encryption'>, unlisted: readonly string[] | null, participant: string): boolean {
  if (!s.door.space && !unlisted) return false;
  if (findParticipant(s.people, participant)?.nonMember) return true;
  const holder = memberOf(s.encryption, participant);
  if (!holder || holder.connector || holder.identity?.state === 'checking') return false;
  return holder.identity?.state !== 'verified' || !!unlisted?.includes(holder.identity.account ?? '');
}
