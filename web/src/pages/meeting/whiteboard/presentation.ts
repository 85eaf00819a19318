// A host presents the whiteboard by repeating a transient entry with the visible area. The server
// keeps no state, so late joiners and a meeting that has moved to another node need nothing more.

import type { Channel, Incoming } from '../../../lib/whiteboard/channel';
import { createId, isCoordinates } from '../../../lib/whiteboard/element';
import type { Box, Fields } from '../../../lib/whiteboard/element';
import { Signal } from '../../../ui/signal';

const element = 'presentation';
const repeatMs = 1000;
const lifetimeMs = 10_000;

export interface Presented {
  /** Random for each presentation. */
  readonly id: string;
  /** The presenting participant; empty for the user. */
  readonly presenter: string;
  readonly area?: Box;
}

/** The value is the room's current presentation. A new one replaces it, also the user's own. */
export class Presentation extends Signal<Presented | null> {
  readonly close: () => void;
  private readonly channel: Channel;
  private readonly onScreenShare: () => void;
  /** The presentations that are over, whose entries may still be on their way. */
  private readonly ended = new Set<string>();
  private timer: ReturnType<typeof setTimeout> | undefined;

  /** `onScreenShare` is called for every participant when a screen share has ended a presentation. */
  constructor(channel: Channel, isHost: (participant: string) => boolean, onScreenShare: () => void) {
    super(null);
    this.channel = channel;
    this.onScreenShare = onScreenShare;
    const unsubscribe = channel.subscribe({
      refresh: () => undefined,
      receiveEntries: ([entry], transient) => {
        if (transient && entry?.element === element && isHost(entry.sender)) void this.receiveEntry(entry);
      },
    });
    this.close = () => {
      unsubscribe();
      clearTimeout(this.timer);
    };
  }

  /** `measureArea` returns null while the whiteboard is hidden, as in a floating meeting. */
  start(measureArea: () => Box | null): void {
    const id = createId();
    this.replaceCurrent({ id, presenter: '' });
    let area: Box | null = null;
    const repeatEntry = (): void => {
      area = measureArea() ?? area;
      this.sendEntry(id, { area });
      this.timer = setTimeout(repeatEntry, repeatMs);
    };
    repeatEntry();
  }

  /** Ends the user's own presentation, if there is one. */
  stop(reason?: 'screen'): void {
    const current = this.get();
    if (current?.presenter !== '') return;
    this.replaceCurrent(null);
    this.sendEntry(current.id, { area: null, ...reason && { reason } });
    if (reason) this.onScreenShare();
  }

  private sendEntry(id: string, content: Fields): void {
    this.channel.write([{ id, element, replaces: [], content }], true).catch(() => undefined); // the next entry, or the timeout, makes up for it
  }

  private async receiveEntry({ id, sender, open }: Incoming): Promise<void> {
    const fields = await open();
    if (!fields || this.ended.has(id)) return;
    const { area } = fields;
    if (isCoordinates(area) && area.length === 4) {
      this.stop();
      this.replaceCurrent({ id, presenter: sender, area: area as unknown as Box });
      this.timer = setTimeout(() => this.set(null), lifetimeMs);
    } else if (id === this.get()?.id) {
      this.replaceCurrent(null);
      if (fields['reason'] === 'screen') this.onScreenShare();
    }
  }

  private replaceCurrent(next: Presented | null): void {
    const current = this.get();
    if (current && current.id !== next?.id) this.ended.add(current.id);
    clearTimeout(this.timer);
    this.set(next);
  }
}
