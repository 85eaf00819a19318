// The whiteboard of the user's room. It stays mounted, and up to date, while it is closed.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { isAllowed } from '../../../lib/meeting/permissions';
import { MeetingChannel } from '../../../lib/whiteboard/meetingchannel';
import { BoardSession } from '../../../lib/whiteboard/session';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import { w } from '../../../ui/text/whiteboard';
import { Board } from '../../whiteboard/board';
import type { ViewProps } from '../viewprops';
import { isBoardOpen } from './visibility';

/** The copy of the main room's whiteboard outlasts a stay in a breakout room. */
function useSession({ app, state: { breakout } }: ViewProps): BoardSession {
  const [sessions] = useState(() => new Map<string, BoardSession>());
  if (!sessions.has(breakout)) sessions.set(breakout, new BoardSession(new MeetingChannel(app.room, app.store)));
  useLayoutEffect(() => () => {
    if (!breakout) return;
    sessions.get(breakout)?.close();
    sessions.delete(breakout);
  }, [breakout]);
  useLayoutEffect(() => () => sessions.get('')?.close(), []);
  return sessions.get(breakout)!;
}

function closeBoard(): void {
  isBoardOpen.set(false);
  document.querySelector<HTMLElement>('.meeting [data-action="more"]')?.focus();
}

export function MeetingBoard(props: ViewProps): VNode | null {
  const [session, { app, state }] = [useSession(props), props];
  if (!useStore(isBoardOpen)) return null;
  const findPerson = (id: string) => state.people.find((person) => person.id === id);
  return (
    <Board key={state.breakout} session={session} title={t('board.title')} hint={w('hint.meeting')} allowsImages={app.account.allows('files')}
      readOnly={!isAllowed(state, 'chat') || !!findPerson(state.me)?.quiet} findName={(id) => findPerson(id)?.name ?? ''} onClose={closeBoard} />
  );
}
