// An open space: its header, history and composer, and the side panel with a thread or the details.

import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Space } from '../../../lib/messaging/space';
import { joinClasses } from '../../../ui/classes';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { IconButton } from '../../../ui/components/button';
import { useEventListener } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import { describeError, m } from '../../../ui/text/messaging';
import { useCloseRequest } from '../closerequest';
import { useChangeEffect, useMessaging, useSelector } from '../context';
import { HistoryLoader } from '../history/loader';
import { Viewport } from '../history/viewport';
import { hasTouchKeyboard, isComposing } from '../keyboard';
import { MeetingsButton } from '../meetings/button';
import { isReadOnly } from '../permissions';
import { PinsBar } from '../pins/list';
import { RepairBanner } from '../repair/banner';
import { pathOfSpace } from '../route';
import { FavoriteButton } from '../sidebar/favorites';
import { OpenBoard } from '../whiteboard/cards';
import { Details } from './details';
import { ConversationHeader } from './header';
import { Announcer, ExternalBanner } from './notices';
import { PolicyBanners } from './policies';
import { Pane } from './pane';
import { useLoadRecovery } from './recovery';
import { FollowButton, UnreadThreadsBanner } from './unread';

const membersRetryMs = 5000;

interface ConversationProps {
  readonly space: Space;
  /** The open thread, or 0. */
  readonly thread: number;
  /** The message to scroll to, or 0. For a reply, the space scrolls to the start of the thread. */
  readonly target: number;
}

export function Conversation({ space, thread, target }: ConversationProps): VNode {
  const { app } = useMessaging();
  const readOnly = useSelector(() => isReadOnly(space));
  const viewport = useViewport(space, 0);
  const threads = useMemo(() => ({ open: (root: number) => app.visit(pathOfSpace(space.id, root)) }), [space]);
  const [wantsDetails, setWantsDetails] = useState(false);
  const showsDetails = wantsDetails && !thread;
  const input = useRef<HTMLTextAreaElement>(null);
  const detailsButton = useRef<HTMLButtonElement>(null);
  const showedDetails = useRef(false);
  const isSmallPhone = useSmallPhone();
  useMembers(space);
  useCloseRequest(showsDetails, () => setWantsDetails(false));

  useLayoutEffect(() => {
    if (thread || target) setWantsDetails(false);
  }, [thread, target]);
  // An open panel takes the focus itself.
  useLayoutEffect(() => {
    if (!thread && !showsDetails) {
      if (showedDetails.current) detailsButton.current?.focus();
      else if (!hasTouchKeyboard()) input.current?.focus();
    }
    showedDetails.current = showsDetails;
  }, [thread, showsDetails]);

  const toggleDetails = (): void => {
    if (thread) threads.open(0);
    setWantsDetails(!showsDetails);
  };
  return (
    <main class={joinClasses('msg-conversation', readOnly && 'read-only')}>
      <div class="msg-main">
        <ErrorBoundary>
          <ConversationHeader space={space}>
            <MeetingsButton space={space} inHeader />
            {!isSmallPhone && <FavoriteButton space={space} />}
            <IconButton ref={detailsButton} icon="people" label={m('details')} action="details" aria-expanded={showsDetails} onClick={toggleDetails} />
          </ConversationHeader>
        </ErrorBoundary>
        <ErrorBoundary><PolicyBanners space={space} /></ErrorBoundary>
        <ErrorBoundary><RepairBanner space={space} /></ErrorBoundary>
        <PinsBar space={space} />
        <ExternalBanner space={space} />
        <UnreadThreadsBanner space={space} openThread={thread} />
        <ErrorBoundary>
          <OpenBoard space={space} target={target} onClosed={() => hasTouchKeyboard() || input.current?.focus()}>
            <Pane viewport={viewport} threads={threads} target={target && (thread || target)} input={input} />
          </OpenBoard>
        </ErrorBoundary>
      </div>
      <Announcer space={space} />
      <ErrorBoundary>
        {thread > 0 && <ThreadPanel key={thread} space={space} thread={thread} target={target} onClose={() => threads.open(0)} />}
        {showsDetails && <SidePanel title={m('details')} control={isSmallPhone ? <FavoriteButton space={space} /> : undefined} onClose={toggleDetails}><Details space={space} /></SidePanel>}
      </ErrorBoundary>
    </main>
  );
}

function ThreadPanel({ space, thread, target, onClose }: ConversationProps & { onClose(): void }): VNode {
  const viewport = useViewport(space, thread);
  const input = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => {
    if (!hasTouchKeyboard()) input.current?.focus();
  }, []);
  const control = <FollowButton space={space} thread={thread} />;
  return <SidePanel title={m('thread')} control={control} onClose={onClose}><Pane viewport={viewport} threads={null} target={target} input={input} /></SidePanel>;
}

function SidePanel({ title, control, children, onClose }: { title: string; control?: VNode; children: ComponentChildren; onClose(): void }): VNode {
  const closeButton = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => closeButton.current?.focus(), []);
  return (
    <div class="msg-panel" onKeyDown={(e) => e.key === 'Escape' && !isComposing(e) && onClose()}>
      <header class="msg-bar"><h2>{title}</h2>{control}<IconButton ref={closeButton} icon="close" label={t('control.close')} action="close-panel" onClick={onClose} /></header>
      {children}
    </div>
  );
}

/** The header of such a screen needs the room for the title. */
function useSmallPhone(): boolean {
  const query = useMemo(() => matchMedia('(max-width: 400px)'), []);
  const [matches, setMatches] = useState(query.matches);
  useEventListener(query, 'change', () => setMatches(query.matches));
  return matches;
}

function useViewport(space: Space, thread: number): Viewport {
  const { app, changes } = useMessaging();
  const generation = useSelector(() => space.offline.generation);
  const viewport = useMemo(() => new Viewport(new HistoryLoader(space, thread, changes.notify), {
    onChange: changes.notify,
    onMissingTarget: () => app.notice(describeError('not_found'), 'warn'),
  }), [space, thread, generation]);
  useLoadRecovery(viewport.loader);
  return viewport;
}

/** Loads the members, and their names for mention completion. */
function useMembers(space: Space): void {
  const { client } = useMessaging();
  useLayoutEffect(() => {
    let active = true;
    const loadMembers = (): void => {
      if (active) space.members.load().catch(() => setTimeout(loadMembers, membersRetryMs));
    };
    loadMembers();
    return () => { active = false; };
  }, [space]);
  useChangeEffect(() => space.members.current?.forEach(({ account }) => client.directory.get(account)), [space]);
}
