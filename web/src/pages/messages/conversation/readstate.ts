// Advances the read position of an open space. A space has one position for all its threads, so
// this also remembers the threads whose new replies the user has not opened.

import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';

const markIntervalMs = 500;
const maxUnreadLookups = 20;

const unreadThreads = new WeakMap<Space, Set<number>>();

export class ReadState {
  /** The sequence numbers of the threads' first messages. */
  readonly threads: Set<number>;
  private readonly space: Space;
  private readonly onChange: () => void;
  private openThread = 0;
  private scanned = false;
  private marking = false;
  private readonly opened: { read: number; sequence: number };

  constructor(space: Space, onChange: () => void) {
    this.space = space;
    this.onChange = onChange;
    this.opened = space.info;
    this.threads = unreadThreads.get(space) ?? new Set();
    unreadThreads.set(space, this.threads);
  }

  /** Records new replies until the returned function is called. */
  followReplies(client: MessagingClient): () => void {
    return client.on('message', (space, { thread, sender }, isNew) => {
      if (space === this.space && isNew && sender !== client.account) this.addThread(thread);
    });
  }

  setOpenThread(thread: number): void {
    this.openThread = thread;
    if (this.threads.delete(thread)) this.onChange();
  }

  /** Call it after every change, with whether the user can see the latest message. */
  update(showsEnd: boolean): void {
    const { space } = this;
    if (!this.scanned && space.timeline().loaded) this.findUnreadReplies();
    if (!showsEnd || document.hidden || this.marking || space.info.unread === 0) return;
    this.marking = true;
    void space.markRead().catch(() => undefined).then(() => setTimeout(() => {
      this.marking = false;
      this.onChange();
    }, markIntervalMs));
  }

  private addThread(thread: number): void {
    if (!thread || thread === this.openThread) return;
    this.threads.add(thread);
    this.onChange();
  }

  // The unread sequence numbers that the main timeline lacks are replies.
  private findUnreadReplies(): void {
    this.scanned = true;
    const timeline = this.space.timeline();
    const floor = Math.max(this.opened.read, timeline.more ? timeline.messages[0]?.sequence ?? 0 : 0);
    for (let { sequence } = this.opened, lookups = 0; sequence > floor && lookups < maxUnreadLookups; sequence--) {
      if (timeline.find(sequence)) continue;
      lookups++;
      this.space.fetchMessage(sequence).then(({ thread }) => this.addThread(thread), () => undefined);
    }
  }
}
