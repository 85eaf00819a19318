import { describeGeometry, listSelectedRows, listVisibleRows, readRange } from './geometry';
import type { HistoryLoader, HistoryState, SequenceRange } from './loader';

const bottomSlackPixels = 40;
const preloadPixels = 600;
/** Selected rows stay rendered, up to this many. */
const maxRenderedMessages = 1000;

interface ViewportEvents {
  onChange(): void;
  onMissingTarget(): void;
}

/**
 * The scroll position of a history. It either follows the latest message, or keeps the first visible
 * row in place while rows above it are added, removed or resized. Near either end of the rendered
 * rows, it moves the loader's window.
 */
export class Viewport {
  readonly loader: HistoryLoader;
  /** Whether it follows the latest message. */
  pinned: boolean;
  /** The sequence number of the highlighted message. */
  highlighted = 0;
  private readonly events: ViewportEvents;
  private scroller: HTMLElement | null = null;
  private rendered: HistoryState | null = null;
  /** Where to scroll once the rows are loaded and visible. */
  private destination: 'unread' | 'highlighted' | 'start' | null = 'unread';
  private shown: SequenceRange | null = null;
  private hadFocus = false;
  private anchor: { row: HTMLElement; offsetTop: number; scrollTop: number } | null = null;
  private pinnedScrollTop = 0;
  /** The geometry when the position was last read. The events that follow an own change find it unchanged. */
  private geometry = '';

  constructor(loader: HistoryLoader, events: ViewportEvents) {
    this.loader = loader;
    this.events = events;
    this.pinned = !loader.state.hasNewer;
  }

  /** The lowest sequence number on the screen, or 0 while the history is loading or hidden. */
  get firstShown(): number {
    return this.shown?.first ?? 0;
  }

  /** The highest sequence number on the screen, or 0. */
  get lastShown(): number {
    return this.shown?.last ?? 0;
  }

  /** Controls a scrolling element until the returned function is called. */
  attach(scroller: HTMLElement): () => void {
    this.scroller = scroller;
    const observer = new ResizeObserver(() => this.hasMoved && this.applyPosition());
    for (const element of [scroller, ...scroller.children]) observer.observe(element);
    this.loader.loadFirstPage();
    return () => {
      observer.disconnect();
      this.scroller = this.shown = null;
    };
  }

  /** Highlights a message, and scrolls to it once it is rendered. */
  revealMessage(sequence: number): void {
    this.highlighted = sequence;
    this.navigateTo('highlighted', sequence);
  }

  scrollToStart(): void {
    this.navigateTo('start', this.loader.thread || 1);
  }

  scrollToEnd(): void {
    this.destination = null;
    this.loader.loadLatest();
    this.setPinned(true);
    this.applyPosition();
  }

  /** Call it before the rows change. */
  prepareRender(): void {
    this.hadFocus = this.scroller?.contains(document.activeElement) ?? false;
    if (!this.pinned && this.scroller?.offsetParent) this.saveAnchor(this.scroller, listVisibleRows(this.scroller));
  }

  /** Call it when the DOM shows a state. */
  handleRender(state: HistoryState): void {
    this.rendered = state;
    if (this.hadFocus && document.activeElement === document.body) this.scroller?.focus({ preventScroll: true }); // its row is gone
    this.applyPosition();
  }

  handleScroll(): void {
    if (this.hasMoved) this.readPosition();
  }

  private get hasMoved(): boolean {
    return !this.pinned || !this.shown || !this.scroller || describeGeometry(this.scroller) !== this.geometry;
  }

  private readPosition(): void {
    const { scroller, loadedState: state } = this;
    if (!scroller?.offsetParent || this.destination) return this.setShown(null);
    this.geometry = describeGeometry(scroller);
    const rows = listVisibleRows(scroller);
    const visible = readRange(rows);
    this.saveAnchor(scroller, rows);
    if (!state) return this.setShown(visible);
    const { scrollTop, scrollHeight, clientHeight } = scroller;
    const below = scrollHeight - scrollTop - clientHeight;
    // The content may have grown between scrolling to the end and this event.
    this.setPinned(!state.hasNewer && (below < bottomSlackPixels || (this.pinned && scrollTop >= this.pinnedScrollTop)));
    if (this.pinned) this.pinnedScrollTop = scrollTop;
    // The latest message may be of a kind that has no row.
    this.setShown(visible && this.pinned ? { ...visible, last: state.messages.at(-1)?.sequence ?? visible.last } : visible);
    this.moveWindow(scroller, state, state.hasOlder && scrollTop < preloadPixels, state.hasNewer && below < preloadPixels);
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

  private setShown(shown: SequenceRange | null): void {
    if (shown?.first === this.shown?.first && shown?.last === this.shown?.last) return;
    this.shown = shown;
    this.events.onChange();
  }

  private navigateTo(destination: 'highlighted' | 'start', sequence: number): void {
    this.destination = destination;
    this.pinned = false;
    this.shown = null;
    this.loader.loadAround(sequence);
    this.events.onChange();
    this.applyPosition(); // nothing may need to be rendered
  }

  private saveAnchor({ scrollTop }: HTMLElement, visible: readonly HTMLElement[]): void {
    const row = visible.find(({ offsetTop }) => offsetTop >= scrollTop) ?? visible[0];
    this.anchor = row ? { row, offsetTop: row.offsetTop, scrollTop } : null;
  }

  private moveWindow(scroller: HTMLElement, { messages, range, error }: HistoryState, needsOlder: boolean, needsNewer: boolean): void {
    const selected = messages.length < maxRenderedMessages ? readRange(listSelectedRows(scroller)) : null;
    if (this.pinned) {
      this.loader.setRange({ first: selected?.first ?? Infinity, last: Infinity });
    } else if (this.shown && (needsOlder || needsNewer || range.last === Infinity)) {
      const first = (needsOlder && messages[0]?.sequence) || this.shown.first;
      const last = (needsNewer && messages.at(-1)?.sequence) || this.shown.last;
      this.loader.setRange({ first: Math.min(first, selected?.first ?? first), last: Math.max(last, selected?.last ?? last) });
    }
    if (needsNewer && !error) this.loader.loadNewer();
    if (needsOlder && !error) this.loader.loadOlder();
  }

  private applyPosition(): void {
    const { scroller, anchor } = this;
    if (!scroller?.offsetParent) return this.setShown(null);
    if (this.pinned) {
      scroller.scrollTop = scroller.scrollHeight;
      this.pinnedScrollTop = scroller.scrollTop;
    } else if (anchor?.row.isConnected && anchor.row.offsetTop !== anchor.offsetTop) {
      scroller.scrollTop = anchor.scrollTop + anchor.row.offsetTop - anchor.offsetTop;
    }
    if (this.destination && this.loadedState) this.scrollToDestination(scroller);
    this.readPosition();
  }

  private scrollToDestination(scroller: HTMLElement): void {
    if (this.destination === 'unread') {
      const divider = scroller.querySelector<HTMLElement>('.msg-divider.unread');
      if (!divider) return this.scrollToEnd();
      scroller.scrollTop = divider.offsetTop - bottomSlackPixels;
    } else if (this.destination === 'start') {
      scroller.scrollTop = 0;
    } else {
      const row = scroller.querySelector<HTMLElement>(`[data-sequence="${this.highlighted}"]`);
      if (row) scroller.scrollTop = row.offsetTop - Math.max(0, scroller.clientHeight - row.offsetHeight) / 2;
      else this.events.onMissingTarget();
      if (scroller.contains(document.activeElement)) row?.focus({ preventScroll: true });
    }
    this.destination = null;
    this.events.onChange();
  }
}
