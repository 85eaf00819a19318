import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { confirmUnload } from '../../../lib/unload';
import { BoardSession } from '../../../lib/whiteboard/session';
import { openSpaceChannel } from '../../../lib/whiteboard/spacechannel';
import { w } from '../../../ui/text/whiteboard';
import { Board } from '../../whiteboard/board';
import { useMessaging, useSelector } from '../context';
import { nameOf } from '../people/names';
import { isReadOnly } from '../permissions';

interface Lease { readonly session: BoardSession; isShown: boolean }

const leases = new Map<string, Lease>();

/** A session outlives its view until its changes are saved, or the user has lost access. */
function leaseSession(client: MessagingClient, space: Space, card: Message): Lease {
  const key = `${client.account}/${space.id}/${card.id}`;
  const known = leases.get(key);
  if (known) return Object.assign(known, { isShown: true });
  const session = new BoardSession(openSpaceChannel(client, space, card));
  const lease = { session, isShown: true };
  const guardUnload = (e: Event): void => {
    if (!session.isSaved) confirmUnload(e);
  };
  const unsubscribe = session.store.subscribe(() => {
    if (lease.isShown || !(session.isSaved || session.problem === 'not_found' || session.problem === 'unauthorized')) return;
    unsubscribe();
    session.close();
    leases.delete(key);
    removeEventListener('beforeunload', guardUnload);
  });
  addEventListener('beforeunload', guardUnload);
  leases.set(key, lease);
  return lease;
}

export function SpaceBoard({ space, card, onClose }: { space: Space; card: Message; onClose(): void }): VNode {
  const { app, client } = useMessaging();
  const [lease] = useState(() => leaseSession(client, space, card));
  useLayoutEffect(() => () => {
    lease.isShown = false;
    lease.session.store.dispatch();
  }, [lease]);
  const readOnly = useSelector(() => isReadOnly(space));
  return (
    <Board session={lease.session} title={card.content?.text ?? ''} hint={w('hint.space')} readOnly={readOnly} allowsImages={app.account.allows('files')}
      findName={(account) => nameOf(client, account)} onClose={onClose} />
  );
}
