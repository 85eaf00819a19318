// Advances the read position of an open space. A space has one position for all its threads, so
// this also remembers the threads whose new replies the user has not opened.

import type { MessagingClient } from '../../lib/messaging/client';
import type { Space } from '../../lib/messaging/space';

const markIntervalMs = 500;
const maxUnreadLookups = 20;

const unreadThreads = new WeakMap<Space, Set<number>>();

export class ReadState {
  /** The sequence numbers of the threads' first messages. */
  readonly threads: Set<number>;
  readonly close: () => void;
  private readonly space: Space;
  private readonly redraw: () => void;
  private scanned = false;
  private marking = false;
  private readonly opened: { read: number; sequence: number };

  constructor(client: MessagingClient, space: Space, redraw: () => void) {
    this.space = space;
    this.redraw = redraw;
    this.opened = space.info;
    this.threads = unreadThreads.get(space) ?? new Set();
    unreadThreads.set(space, this.threads);
    this.close = client.on('message', (of, { thread, sender }, isNew) => {
      if (of === space && isNew && thread && sender !== client.account) this.threads.add(thread);
    });
  }

  /** Call it on every update, with whether the user can see the latest message. */
  update(showsEnd: boolean): void {
    const { space } = this;
    if (!this.scanned && space.timeline().loaded) this.findUnreadReplies();
    if (!showsEnd || document.hidden || this.marking || space.info.unread === 0) return;
    this.marking = true;
    void space.markRead().catch(() => undefined).then(() => setTimeout(() => {
      this.marking = false;
      this.redraw();
    }, markIntervalMs));
  }

  // The unread sequence numbers that the main timeline lacks are replies.
  private findUnreadReplies(): void {
    this.scanned = true;
    const timeline = this.space.timeline();
    const floor = Math.max(this.opened.read, timeline.more ? timeline.messages[0]?.sequence ?? 0 : 0);
    for (let { sequence } = this.opened, lookups = 0; sequence > floor && lookups < maxUnreadLookups; sequence--) {
      if (timeline.find(sequence)) continue;
      lookups++;
      this.space.fetchMessage(sequence).then(({ thread }) => {
        if (thread) this.threads.add(thread);
        this.redraw();
      }, () => undefined);
    }
  }
}
