// Follows the questions of the meeting's viewer link for as long as their mark is mounted, and erases a
// host's keys when they are no longer needed.

import { useLayoutEffect, useMemo } from 'preact/hooks';
import { isViewerLink } from '../../../lib/e2ee/viewerleaf';
import { isViewerLinkId } from '../../../lib/e2ee/viewersecret';
import { findParticipant } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import { QuestionBoard } from '../../../lib/questions/board';
import type { MemberContext } from '../../../lib/questions/context';
import { QuestionInbox } from '../../../lib/questions/inbox';
import { eraseKeys, keyLifetimeMs } from '../../../lib/questions/keystore';
import type { QuestionKeys } from '../../../lib/questions/keystore';
import { readTab, writeTab } from '../../../lib/settings';
import type { ServerEvent } from '../../../lib/wire';
import { Signal } from '../../../ui/signal';
import type { ControllerContext } from '../context';
import { currentSession } from './currentsession';

/** A link that has had no leaf for this long has ended. */
const linkGraceMs = 75_000;

const seen = new Signal<ReadonlySet<string>>(new Set()); // outlasts a rejoin

function createContext(app: ControllerContext, link: string): MemberContext {
  const { viewerLinks } = app.room;
  return {
    room: app.state.room, link, request: viewerLinks.hooks.request, withEpoch: viewerLinks.hooks.withEpoch,
    getState: () => app.state, findAccess: () => viewerLinks.findAccess(link),
  };
}

/** Starts a session for each link, join and role. */
export function useQuestionSession(app: ControllerContext, state: State): void {
  const { room: { cipher, eventListeners } } = app; // each join has its own cipher
  const { members } = state.encryption;
  const link = useMemo(() => members.find(isViewerLink)?.participant ?? '', [members]);
  const isHost = state.role === 'host';
  useLayoutEffect(() => {
    if (!link || !cipher) return;
    const context = createContext(app, link);
    const session = { link, seen, board: new QuestionBoard(context), inbox: isHost ? new QuestionInbox(context) : null };
    const handleEvent = (event: ServerEvent): void => {
      session.board.handleEvent(event);
      session.inbox?.handleEvent(event);
    };
    eventListeners.add(handleEvent);
    currentSession.set(session);
    return () => {
      eventListeners.delete(handleEvent);
      session.board.close();
      session.inbox?.close();
      currentSession.set(null);
    };
  }, [app, cipher, link, isHost]);

  const hosts = useMemo(() => state.people.filter(({ role }) => role === 'host').map(({ id }) => id).join(), [state.people]);
  useLayoutEffect(() => currentSession.get()?.board.noteHosts(), [hosts]);
  useKeyErasure(app, state, link);
}

/** All tabs of a browser share the stored keys, so only a tab that has been a host of the room erases them. */
function useKeyErasure(app: ControllerContext, { room, role, link: connection, people, me }: State, link: string): void {
  const hostedKey = `token.hosted.${room}`;
  const isOnStage = findParticipant(people, me)?.onStage === true; // such a tab may be a duplicate of a host's, with its storage
  const erase = (matches?: (keys: QuestionKeys) => boolean): void => {
    if (readTab(hostedKey)) void eraseKeys(room, matches);
  };
  useLayoutEffect(() => {
    if (role === 'host' || isOnStage) writeTab(hostedKey, isOnStage ? '' : '1');
  }, [hostedKey, role, isOnStage]);

  useLayoutEffect(() => {
    const handleEvent = (event: ServerEvent): void => {
      if (event.type === 'left' && isViewerLinkId(event.participant)) erase((keys) => keys.link === event.participant);
    };
    app.room.eventListeners.add(handleEvent);
    return () => {
      app.room.eventListeners.delete(handleEvent);
      const { screen, over, role: lastRole } = app.state;
      if (screen === 'meeting' ? lastRole !== 'host' : screen === 'over' && (over === 'ended' || over === 'removed')) erase();
    };
  }, [app, room]);

  // These cover what has happened while the user was away.
  useLayoutEffect(() => {
    if (connection !== 'open') return;
    if (role !== 'host' || link) return erase((keys) => role !== 'host' || keys.link !== link);
    const timer = setTimeout(() => erase(({ until }) => until - keyLifetimeMs < Date.now() - linkGraceMs), linkGraceMs + 1000);
    return () => clearTimeout(timer);
  }, [room, role, link, connection]);
}
