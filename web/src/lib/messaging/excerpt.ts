// A range of the history around one message, so that opening an old message loads two pages and not
// everything since.

import type { Message } from './message';
import type { Space } from './space';
import type { Timeline } from './timeline';

const pageSize = 30;

/** It shows the messages that the space's timeline holds, so edits and deletions reach it. */
export class Excerpt {
  loaded = false;
  private readonly space: Space;
  private readonly thread: number;
  private readonly timeline: Timeline;
  /** All messages from `floor` to `ceiling` are loaded. */
  private floor: number;
  private ceiling: number;

  constructor(space: Space, thread: number, sequence: number) {
    this.space = space;
    this.thread = thread;
    this.timeline = space.timeline(thread);
    this.floor = sequence + 1;
    this.ceiling = sequence;
  }

  get messages(): readonly Message[] {
    return this.loaded ? this.timeline.listKnown(this.floor, this.ceiling) : [];
  }

  /** Whether earlier messages exist. */
  get more(): boolean {
    return this.floor > 0;
  }

  /** Whether it extends to the latest message, and so shows new ones. */
  get reachesEnd(): boolean {
    return this.ceiling === Infinity;
  }

  /** The first call loads in both directions. */
  async loadOlder(): Promise<void> {
    const [{ messages, more }] = await Promise.all([this.space.history({ thread: this.thread, before: this.floor, limit: pageSize }), this.loaded || this.loadNewer()]);
    this.floor = more ? messages[0]?.sequence ?? 0 : 0;
    this.loaded = true;
  }

  async loadNewer(): Promise<void> {
    if (this.reachesEnd) return;
    const { messages, more } = await this.space.history({ thread: this.thread, after: this.ceiling, limit: pageSize });
    this.ceiling = more ? messages.at(-1)?.sequence ?? Infinity : Infinity;
  }
}
