import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { w } from '../../../ui/text/whiteboard';
import { openRecords } from '../../offline/records';
import { Board } from '../../whiteboard/board';
import { useMessaging, useSelector } from '../context';
import { nameOf } from '../people/names';
import { isReadOnly } from '../permissions';
import { leaseSession } from './leases';
import type { Lease } from './leases';

export function SpaceBoard({ space, card, onClose }: { space: Space; card: Message; onClose(): void }): VNode {
  const { app, client } = useMessaging();
  const [lease] = useState((): Lease => Object.assign(leaseSession(client, openRecords(app.account), space, card), { isShown: true }));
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
