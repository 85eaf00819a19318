// The cursors of the other users, with the elements that they are drawing. Nothing here is stored.

import type { Channel, Incoming } from './channel';
import { createId, isCoordinates, parseElement } from './element';
import type { BoardElement, Fields, Point } from './element';

const lifetimeMs = 10_000;
const minIntervalMs = 60;
const intervalPerCursorMs = 15;
const maxCursors = 50;

export interface Cursor { readonly at: Point; readonly draft: BoardElement | null }

export class Cursors {
  readonly others = new Map<string, Cursor & { sender: string; timer: ReturnType<typeof setTimeout> }>();
  private readonly id = createId();
  private readonly channel: Channel;
  private readonly changed: () => void;
  private next: Fields | null = null;
  private isSending = false;

  constructor(channel: Channel, changed: () => void) {
    this.channel = channel;
    this.changed = changed;
  }

  /** Null hides the user's cursor. */
  moveOwn(cursor: Cursor | null): void {
    this.next = { ...cursor };
    if (!this.isSending) void this.sendUpdates();
  }

  async receiveCursor({ id, sender, open }: Incoming): Promise<void> {
    if (id === this.id) return;
    const { at, draft } = await open() ?? {};
    const key = `${sender} ${id}`;
    this.removeCursor(key);
    if (!isCoordinates(at) || at.length !== 2 || this.others.size >= maxCursors) return;
    const fields: Fields = { ...draft as Fields, text: '', parts: 0 }; // a text here would bypass eDiscovery
    const timer = setTimeout(() => this.removeCursor(key), lifetimeMs);
    this.others.set(key, { sender, timer, at: at as unknown as Point, draft: typeof fields['id'] === 'string' ? parseElement(fields['id'], fields) : null });
  }

  private removeCursor(key: string): void {
    clearTimeout(this.others.get(key)?.timer);
    this.others.delete(key);
    this.changed();
  }

  private async sendUpdates(): Promise<void> {
    this.isSending = true;
    for (let content = this.next; content; content = this.next) {
      this.next = null;
      await Promise.allSettled([ // the next update replaces a lost one
        this.channel.write([{ id: this.id, element: 'cursor', replaces: [], content }], true),
        new Promise((resolve) => setTimeout(resolve, Math.max(minIntervalMs, intervalPerCursorMs * this.others.size))),
      ]);
    }
    this.isSending = false;
  }
}
