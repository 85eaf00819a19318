// Extends a search without an index to the replies that the user has not opened.

import type { Space } from './space';

/** Bounds the requests of one search. */
const maxThreads = 20;

/** Loads the latest replies to the newest loaded messages whose threads are not loaded. Failures are skipped. */
export async function loadUnopenedThreads(spaces: readonly Space[]): Promise<void> {
  const roots = spaces.flatMap((space) => space.listLoaded().filter(({ replies }) => replies > 0).map((message) => ({ space, message })));
  roots.sort((a, b) => b.message.created.getTime() - a.message.created.getTime());
  const loads: Promise<void>[] = [];
  for (const { space, message } of roots) {
    if (loads.length === maxThreads) break;
    const timeline = space.timeline(message.sequence);
    if (!timeline.loaded) loads.push(timeline.loadOlder());
  }
  await Promise.allSettled(loads);
}
