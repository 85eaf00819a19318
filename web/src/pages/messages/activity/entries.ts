// Selects the unread mentions and threads of all spaces, the most recently active space first.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';

export interface Entry {
  readonly space: Space;
  readonly thread: number;
  /** The mention, or the latest reply. */
  readonly sequence: number;
  /** The number of unread replies; 0 for a mention. */
  readonly replies: number;
}

export function listMentions(spaces: readonly Space[]): Entry[] {
  return spaces.flatMap((space) => space.reads.snapshot.mentions.map((mention) => ({ space, ...mention, replies: 0 })));
}

/** Omits muted spaces. */
export function listThreads(spaces: readonly Space[]): Entry[] {
  return spaces.flatMap((space) => space.reads.listRelevantThreads().filter(({ thread }) => thread > 0 && space.info.notify !== 'none')
    .map(({ thread, last, count }) => ({ space, thread, sequence: last, replies: count })));
}

/** Counts the mentions, and the followed threads without one. */
export function countActivity({ spaces }: MessagingClient): number {
  return listMentions(spaces).length + listThreads(spaces).filter(({ space, thread }) => (space.reads.canFollow || space.info.notify === 'all') && !space.reads.hasMention(thread)).length;
}
