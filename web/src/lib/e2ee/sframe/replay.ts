/** The number of counters in a window: 45 s of three layers at 30 frames per second. */
export const WINDOW_SIZE = 4096;

/** Where and when a frame arrived. */
export interface Arrival {
  /** Identifies the receiver. */
  readonly slot: number;
  readonly rtpTimestamp: number;
  /** Milliseconds on a monotonic clock. */
  readonly time: number;
}

/** Arrivals are kept for fewer counters, because a legitimate repeat follows within seconds. */
const ARRIVALS = 512;

/** The counters of one KID that were accepted (RFC 9605 §9.3). */
export class ReplayWindow {
  private highest = -1;
  private readonly seen = new Uint8Array(WINDOW_SIZE);
  private readonly arrivals: (Arrival | undefined)[] = [];

  /** Reports whether a counter is neither accepted already nor older than the window. */
  isFresh(counter: number): boolean {
    return counter > this.highest || (counter > this.highest - WINDOW_SIZE && !this.seen[counter % WINDOW_SIZE]);
  }

  /** Records the counter of an authentic frame; false if it is not fresh. */
  accept(counter: number, arrival: Arrival): boolean {
    if (!this.isFresh(counter)) return false;
    for (let skipped = Math.max(this.highest + 1, counter - WINDOW_SIZE); skipped < counter; skipped++) {
      this.seen[skipped % WINDOW_SIZE] = 0;
    }
    this.highest = Math.max(this.highest, counter);
    this.seen[counter % WINDOW_SIZE] = 1;
    if (counter > this.highest - ARRIVALS) this.arrivals[counter % ARRIVALS] = arrival;
    return true;
  }

  /** Returns the first arrival of a counter that is not fresh, unless it is too old. */
  findArrival(counter: number): Arrival | undefined {
    return counter > this.highest - ARRIVALS ? this.arrivals[counter % ARRIVALS] : undefined;
  }
}
