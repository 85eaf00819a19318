// The running sessions of the whiteboards of spaces.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import type { Records } from '../../../lib/offline/records';
import { confirmUnload } from '../../../lib/unload';
import { BoardSession } from '../../../lib/whiteboard/session';
import { openSpaceChannel } from '../../../lib/whiteboard/spacechannel';

export interface Lease { readonly session: BoardSession; isShown: boolean }

type Card = Pick<Message, 'id' | 'sequence'>;

const leases = new Map<string, Lease>();

/** A session outlives its view until its changes are saved, or the user has lost access. */
export function leaseSession(client: MessagingClient, records: Records, space: Space, card: Card): Lease {
  const key = `${client.account}/${space.id}/${card.id}`;
  const known = leases.get(key);
  if (known) return known;
  const session = new BoardSession(openSpaceChannel(client, space, card), { records, prefix: `board/${space.id}/${card.sequence}/${encodeURIComponent(card.id)}/`, keepsSent: false });
  const lease = { session, isShown: false };
  const guardUnload = (e: Event): void => {
    if (!session.isSaved && !session.copy?.isCurrent) confirmUnload(e);
  };
  const unsubscribe = session.store.subscribe(() => {
    if (lease.isShown || !((session.isLoaded && session.isSaved) || session.problem === 'not_found' || session.problem === 'unauthorized')) return;
    unsubscribe();
    session.close();
    if (session.problem === 'not_found') session.copy?.eraseElements();
    leases.delete(key);
    removeEventListener('beforeunload', guardUnload);
  });
  addEventListener('beforeunload', guardUnload);
  leases.set(key, lease);
  return lease;
}

/** Sends the changes that an earlier page has stored, and deletes those of spaces that the user has left. */
export async function sendStoredChanges(client: MessagingClient, records: Records, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const [, spaceId = '', sequence, id = ''] = name.split('/');
    const space = client.getSpace(spaceId);
    if (space) leaseSession(client, records, space, { id: decodeURIComponent(id), sequence: Number(sequence) });
    else await records.write(name, '');
  }
}
