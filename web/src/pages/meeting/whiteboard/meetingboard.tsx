// The whiteboard of the user's room. It stays mounted, and up to date, while it is closed.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { mayExport } from '../../../lib/account/restriction';
import { MeetingChannel } from '../../../lib/whiteboard/meetingchannel';
import { BoardSession } from '../../../lib/whiteboard/session';
import { TabRecords } from '../../../lib/whiteboard/tabrecords';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import { w } from '../../../ui/text/whiteboard';
import { Board, listExports } from '../../whiteboard/board';
import type { ViewProps } from '../../viewprops';
import type { Presentation } from './presentation';
import { PresenterBar } from './presenterbar';
import { isBoardOpen } from './visibility';

interface OpenSession { readonly session: BoardSession; readonly channel: MeetingChannel; close(): void }

/** A device that may not download content does not store it either. */
function openSession({ room, store }: ViewProps['app']): OpenSession {
  const channel = new MeetingChannel(room, store);
  const records = mayExport() ? new TabRecords(channel, () => store.get()) : undefined;
  const session = new BoardSession(channel, records && { records, prefix: '', keepsSent: true });
  return {
    session, channel,
    close() {
      session.close();
      records?.close();
    },
  };
}

/** The copy of the main room's whiteboard outlasts a stay in a breakout room. */
function useSession({ app, state: { breakout } }: ViewProps): OpenSession {
  const [sessions] = useState(() => new Map<string, OpenSession>());
  if (!sessions.has(breakout)) sessions.set(breakout, openSession(app));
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

/** Offers the drawing of the breakout room that the user has left, which can close without notice. */
function BreakoutExport({ session, breakout }: { session: BoardSession; breakout: string }): VNode | null {
  const [left, setLeft] = useState<BoardSession | null>(null);
  useLayoutEffect(() => () => {
    if (breakout && session.replica.elements.length > 0) setLeft(session);
  }, [session]);
  return left && (
    <div class="strip board-strip">
      <Icon name="board" /><span role="alert">{w('leftBreakout')}</span>
      {listExports(left, t('board.title')).map(({ action, label, run }) => <Button key={action} small action={`breakout-${action}`} onClick={run}>{label}</Button>)}
      <IconButton icon="close" label={t('control.close')} onClick={() => setLeft(null)} />
    </div>
  );
}

export function MeetingBoard({ presentation, ...props }: ViewProps & { presentation: Presentation }): VNode {
  const [{ session, channel }, isOpen, { app, state }] = [useSession(props), useStore(isBoardOpen), props];
  const findName = (id: string): string => state.people.find((person) => person.id === id)?.name ?? '';
  return (
    <>
      {mayExport() && <BreakoutExport session={session} breakout={state.breakout} />}
      {isOpen && (
        <Board key={state.breakout} session={session} title={t('board.title')} hint={w(state.breakout ? 'hint.breakout' : 'hint.meeting')}
          allowsImages={app.account.allows('files')} readOnly={!channel.mayDraw} findName={findName} onClose={closeBoard} takesFocus={!presentation.get()}
          renderBar={(editor) => <PresenterBar {...props} presentation={presentation} editor={editor} mayPresent={state.role === 'host' && !editor.readOnly} findName={findName} />} />
      )}
    </>
  );
}
