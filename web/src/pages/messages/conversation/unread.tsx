// The banners and marks that lead to unread messages which are not on the screen.

import type { VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { activityText } from '../../../ui/text/activity';
import { m } from '../../../ui/text/messaging';
import { runAction, useMessaging, useSelector } from '../context';
import type { Viewport } from '../history/viewport';
import { pathOfSpace } from '../route';
import './unread.css';

export const formatUnread = (count: number): string => (count > 99 ? '99+' : String(count));

export function MentionMark({ space, thread }: { space: Space; thread: number }): VNode | null {
  const mentioned = useSelector(() => space.reads.hasMention(thread));
  return mentioned ? <span class="msg-badge mention" role="img" aria-label={m('mentionsYou')} title={m('mentionsYou')}>@</span> : null;
}

/** An own message without replies has no button, because the first reply makes its author follow. */
export function FollowButton({ space, thread }: { space: Space; thread: number }): VNode | null {
  const messaging = useMessaging();
  const { isOffered, isFollowing } = useSelector(({ account }) => {
    const root = space.timeline().find(thread);
    return { isOffered: space.reads.canFollow && (root?.sender !== account || root.replies > 0), isFollowing: space.reads.isFollowing(thread) };
  });
  if (!isOffered) return null;
  const verb = isFollowing ? 'unfollow' : 'follow';
  return <Button small action={`${verb}-thread`} onClick={() => void runAction(messaging, space.reads.setFollowing(thread, !isFollowing))}>{activityText(verb)}</Button>;
}

/** Opens the oldest unread thread, preferring one with a mention. */
export function UnreadThreadsBanner({ space, openThread }: { space: Space; openThread: number }): VNode | null {
  const messaging = useMessaging();
  const { count, next } = useSelector(() => {
    const roots = space.reads.listRelevantThreads().map(({ thread }) => thread).filter((thread) => thread !== 0 && thread !== openThread);
    return { count: roots.length, next: roots.findLast((thread) => space.reads.hasMention(thread)) ?? roots.at(-1) };
  });
  if (!next) return null;
  return (
    <div class="msg-unread-banner">
      <button type="button" data-action="unread-threads" onClick={() => messaging.app.visit(pathOfSpace(space.id, next))}>
        <MentionMark space={space} thread={next} />{m('unreadThreads', { count })}
      </button>
      <button type="button" data-action="mark-all-read" onClick={() => void runAction(messaging, space.reads.markAllRead())}>{activityText('markAllRead')}</button>
    </div>
  );
}

/** Appears while the first unread message is above the screen, or has been marked as unread. */
export function SkippedBanner({ viewport }: { viewport: Viewport }): VNode | null {
  const { space, space: { reads }, thread } = viewport.loader;
  const unread = useSelector(() => {
    const entry = reads.findThread(thread);
    return entry && (reads.held.has(thread) || viewport.firstShown > entry.first) ? entry : null;
  });
  if (!unread) return null;
  const markRead = (): void => {
    reads.held.delete(thread);
    reads.markRead(thread, unread.last);
  };
  return (
    <div class="msg-unread-banner">
      <button type="button" data-action="first-unread" onClick={() => viewport.revealMessage(unread.first)}>
        <MentionMark space={space} thread={thread} />{activityText('skipped', { count: formatUnread(unread.count) })}
      </button>
      <button type="button" data-action="mark-read" onClick={markRead}>{activityText('markRead')}</button>
    </div>
  );
}
