// Tells the user that the whiteboard is in use, and loads it when it is needed.

import './slot.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { readTabKey } from '../../../lib/whiteboard/tabkey';
import type { ServerEvent } from '../../../lib/wire';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/whiteboardentry';
import type { ViewProps } from '../viewprops';
import { isBoardOpen } from './visibility';

/** From this epoch on, entries must be encrypted again for new members, also if no host is present. */
const firstRenewalEpoch = 800;

const MeetingBoard = lazy(() => import('./meetingboard').then((module) => module.MeetingBoard), LoadError);

function useHasContent({ app: { room }, state: { breakout, link, me } }: ViewProps): boolean {
  const [usedIn, setUsedIn] = useState<string | null>(null);
  useLayoutEffect(() => {
    if (link !== 'open') return;
    const handleEvent = (e: ServerEvent): void => {
      if (e.type === 'whiteboard' && !e.transient) setUsedIn(e.breakout);
    };
    room.eventListeners.add(handleEvent);
    room.ask('whiteboard.read', { breakout, peek: true }).then(({ more }) => more && setUsedIn(breakout), () => undefined); // the open whiteboard shows errors
    return () => void room.eventListeners.delete(handleEvent);
  }, [room, breakout, link, me]);
  return usedIn === breakout;
}

export function WhiteboardSlot(props: ViewProps): VNode {
  const { breakout, role, me, people, encryption } = props.state;
  const hasCopy = useMemo(() => readTabKey(props.state) !== null, [breakout, me]);
  const [isOpen, hasContent] = [useStore(isBoardOpen), useHasContent(props) || hasCopy];
  const [noticedIn, setNoticedIn] = useState<string | null>(null);
  useLayoutEffect(() => {
    if (isOpen) setNoticedIn(breakout);
  }, [isOpen, breakout]);
  useLayoutEffect(() => () => isBoardOpen.set(false), []);
  const keepsCopy = useRef(false);
  const replacesHost = encryption.epoch >= firstRenewalEpoch && !people.some((person) => person.role === 'host');
  keepsCopy.current ||= isOpen || hasCopy || (hasContent && (role === 'host' || replacesHost)); // the copies restore the whiteboard after a failover
  return (
    <>
      {hasContent && !isOpen && noticedIn !== breakout && (
        <div class="strip board-strip">
          <Icon name="board" /><span role="alert">{t('board.inUse')}</span>
          <Button small variant="primary" action="open-board" onClick={() => isBoardOpen.set(true)}>{t('board.open')}</Button>
          <IconButton icon="close" label={t('control.close')} onClick={() => setNoticedIn(breakout)} />
        </div>
      )}
      {keepsCopy.current && <MeetingBoard {...props} />}
    </>
  );
}
