// Tells the user that the whiteboard is in use, opens it when a host presents, and loads it when it is needed.

import './slot.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { MeetingChannel } from '../../../lib/whiteboard/meetingchannel';
import { readTabKey } from '../../../lib/whiteboard/tabkey';
import type { ServerEvent } from '../../../lib/wire';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/whiteboardentry';
import type { ViewProps } from '../../viewprops';
import { Presentation } from './presentation';
import { isBoardOpen, isBoardShared } from './visibility';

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

/** A whiteboard that a presentation has opened closes with it, unless the user is working in it. A new screen share ends the presentation. */
function usePresentation({ app, state: { breakout, people, me, own } }: ViewProps): Presentation {
  const isHost = (participant: string): boolean => app.state.people.some(({ id, role }) => id === participant && role === 'host');
  const presentation = useMemo(() => new Presentation(new MeetingChannel(app.room, app.store), isHost, () => app.notice(t('board.endedByScreen'))), [breakout]);
  useLayoutEffect(() => presentation.close, [presentation]);
  const id = useStore(presentation, (current) => current?.id);
  const hasOpened = useRef(false);
  useLayoutEffect(() => {
    if (!id && hasOpened.current && !document.activeElement?.closest('.wb')) isBoardOpen.set(false);
    hasOpened.current = !!id && (hasOpened.current || !isBoardOpen.get());
    if (id) isBoardOpen.set(true);
  }, [id]);
  const isScreenShared = (own.screen.on && own.screen.track !== '' && !isBoardShared.get())
    || people.some(({ id, tracks }) => id !== me && tracks.some(({ source }) => source === 'screen'));
  useLayoutEffect(() => {
    if (isScreenShared) presentation.stop('screen');
  }, [isScreenShared]);
  return presentation;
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
  const presentation = usePresentation(props);
  const presenterId = useStore(presentation, (current) => current?.presenter);
  const presenter = people.find(({ id }) => id === presenterId);
  const keepsCopy = useRef(false);
  const replacesHost = encryption.epoch >= firstRenewalEpoch && !people.some((person) => person.role === 'host');
  keepsCopy.current ||= isOpen || hasCopy || (hasContent && (role === 'host' || replacesHost)); // the copies restore the whiteboard after a failover
  return (
    <>
      {!isOpen && (presenter || (hasContent && noticedIn !== breakout)) && (
        <div class="strip board-strip">
          <Icon name="board" /><span role="alert">{presenter ? t('board.presentedBy', { name: presenter.name }) : t('board.inUse')}</span>
          <Button small variant="primary" action="open-board" onClick={() => isBoardOpen.set(true)}>{t('board.open')}</Button>
          {!presenter && <IconButton icon="close" label={t('control.close')} onClick={() => setNoticedIn(breakout)} />}
        </div>
      )}
      {keepsCopy.current && <MeetingBoard {...props} presentation={presentation} />}
    </>
  );
}
