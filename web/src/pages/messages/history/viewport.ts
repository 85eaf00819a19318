import type { HistoryLoader, HistoryState } from './loader';

const bottomSlackPixels = 40;
const preloadPixels = 300;

interface ViewportEvents {
  onChange(): void;
  onMissingTarget(): void;
}

/**
 * The scroll position of a history. It either follows the latest message, or keeps the first visible
 * row in place while rows above it are added, removed or resized. It loads pages near both ends.
 */
export class Viewport {
  readonly loader: HistoryLoader;
  /** Whether it follows the latest message. */
  pinned = true;
  /** The sequence number of the highlighted message. */
  highlighted = 0;
  private readonly events: ViewportEvents;
  private scroller: HTMLElement | null = null;
  private rendered: HistoryState | null = null;
  /** Where to scroll once the rows are loaded and visible. */
  private destination: 'unread' | 'highlighted' | null = 'unread';
  private anchor: { row: HTMLElement; offsetTop: number; scrollTop: number } | null = null;
  private pinnedScrollTop = 0;

  constructor(loader: HistoryLoader, events: ViewportEvents) {
    this.loader = loader;
    this.events = events;
  }

  /** Whether the user can see the latest message. */
  get showsEnd(): boolean {
    return this.pinned && !this.destination && Boolean(this.scroller?.offsetParent);
  }

  /** Controls a scrolling element until the returned function is called. */
  attach(scroller: HTMLElement): () => void {
    this.scroller = scroller;
    const observer = new ResizeObserver(() => {
      this.applyPosition();
      this.events.onChange(); // it may have become visible
    });
    for (const element of [scroller, ...scroller.children]) observer.observe(element);
    this.loader.loadFirstPage();
    return () => {
      observer.disconnect();
      this.scroller = null;
    };
  }

  /** Highlights a message, and scrolls to it after the next render. */
  revealMessage(sequence: number): void {
    this.highlighted = sequence;
    this.destination = 'highlighted';
    this.pinned = false;
    this.loader.loadAround(sequence);
    this.events.onChange();
  }

  scrollToEnd(): void {
    if (this.destination === 'highlighted') this.destination = null;
    this.loader.loadLatest();
    this.setPinned(true);
    this.applyPosition();
  }

  /** Call it before the rows change. */
  saveAnchor(): void {
    const { scroller } = this;
    if (!scroller?.offsetParent) return;
    const row = this.pinned ? undefined : findFirstVisibleRow(scroller);
    this.anchor = row ? { row, offsetTop: row.offsetTop, scrollTop: scroller.scrollTop } : null;
  }

  /** Call it when the DOM shows a state. */
  handleRender(state: HistoryState): void {
    this.rendered = state;
    this.applyPosition();
  }

  handleScroll(): void {
    const { scroller, loadedState: state } = this;
    if (!scroller?.offsetParent || !state || this.destination) return;
    const { scrollTop, scrollHeight, clientHeight } = scroller;
    const below = scrollHeight - scrollTop - clientHeight;
    // The content may have grown between scrolling to the end and this event.
    this.setPinned(!state.hasNewer && (below < bottomSlackPixels || (this.pinned && scrollTop >= this.pinnedScrollTop)));
    this.saveAnchor();
    if (state.error) return;
    if (scrollTop < preloadPixels) this.loader.loadOlder();
    if (below < preloadPixels) this.loader.loadNewer();
  }

  /** The rendered state, unless its rows are missing or about to be replaced. */
  private get loadedState(): HistoryState | null {
    return this.rendered?.loaded && this.loader.isCurrent(this.rendered) ? this.rendered : null;
  }

  private setPinned(pinned: boolean): void {
    if (pinned === this.pinned) return;
    this.pinned = pinned;
    this.events.onChange();
  }

  private applyPosition(): void {
    const { scroller, anchor } = this;
    if (!scroller?.offsetParent) return;
    if (this.pinned) {
      scroller.scrollTop = scroller.scrollHeight;
      this.pinnedScrollTop = scroller.scrollTop;
    } else if (anchor?.row.isConnected && anchor.row.offsetTop !== anchor.offsetTop) {
      scroller.scrollTop = anchor.scrollTop + anchor.row.offsetTop - anchor.offsetTop;
    }
    if (this.destination && this.loadedState) this.scrollToDestination(scroller);
    this.saveAnchor();
  }

  private scrollToDestination(scroller: HTMLElement): void {
    if (this.destination === 'unread') {
      const divider = scroller.querySelector<HTMLElement>('.msg-divider.unread');
      if (divider) scroller.scrollTop = divider.offsetTop - bottomSlackPixels;
    } else {
      const row = scroller.querySelector<HTMLElement>(`[data-sequence="${this.highlighted}"]`);
      if (row) scroller.scrollTop = row.offsetTop - Math.max(0, scroller.clientHeight - row.offsetHeight) / 2;
      else this.events.onMissingTarget();
    }
    this.destination = null;
    this.handleScroll();
    this.events.onChange();
  }
}

/** Returns the first row that starts in or below the visible area, or else the last one. */
function findFirstVisibleRow(scroller: HTMLElement): HTMLElement | undefined {
  const rows = scroller.getElementsByTagName('article');
  let low = 0;
  for (let high = rows.length - 1; low < high;) {
    const middle = (low + high) >> 1;
    if ((rows[middle]?.offsetTop ?? 0) < scroller.scrollTop) low = middle + 1;
    else high = middle;
  }
  return rows[low];
}
