import { failureOf } from '../../../lib/api';
import { Excerpt } from '../../../lib/messaging/excerpt';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { countBefore } from '../../../lib/messaging/timeline';
import type { Timeline } from '../../../lib/messaging/timeline';

/** The number of messages that are rendered on each side of the range. */
const marginMessages = 40;
/** Rows leave the top in batches, because removing one moves all others. */
const trimBatch = 20;
const minRowPixels = 20;
const timelinePageSize = 50;

/** Both ends are inclusive. Infinity stands for the latest message. */
export interface SequenceRange {
  readonly first: number;
  readonly last: number;
}

const latest: SequenceRange = { first: Infinity, last: Infinity };

export interface HistoryState {
  readonly source: Timeline | Excerpt;
  readonly range: SequenceRange;
  /** The messages to render: those of the range and of its margins. */
  readonly messages: readonly Message[];
  /** The sequence numbers that were unread when the history opened, or that the user has marked so. */
  readonly unread: { readonly after: number; readonly until: number };
  /** The first message of a thread. */
  readonly root: Message | undefined;
  readonly loaded: boolean;
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  /** The error code of the last request. */
  readonly error: string;
}

/**
 * Loads a contiguous part of a space or a thread, either the latest messages or an excerpt around an
 * old one, and selects the window of it that is rendered. It starts at the first unread message.
 */
export class HistoryLoader {
  readonly space: Space;
  readonly thread: number;
  private readonly onChange: () => void;
  private source: Timeline | Excerpt;
  private range = latest;
  private unread: HistoryState['unread'];
  private loading = false;
  private error = '';

  constructor(space: Space, thread: number, onChange: () => void) {
    this.space = space;
    this.thread = thread;
    this.onChange = onChange;
    this.source = space.timeline(thread);
    this.unread = this.readUnread();
    if (!this.unread.until) return;
    const first = this.unread.after + 1;
    this.range = { first, last: first };
    const isRecent = space.info.sequence - first < timelinePageSize;
    if (!isRecent && !this.hasLoaded(first)) this.source = new Excerpt(space, thread, first);
  }

  get state(): HistoryState {
    if (this.space.reads.held.has(this.thread)) this.unread = this.readUnread();
    const { source, source: { messages, loaded }, range, root, unread, error } = this;
    const end = Math.min(messages.length, countBefore(messages, range.last + 1) + marginMessages);
    const screenful = Math.ceil(innerHeight / minRowPixels);
    const needed = Math.max(0, Math.min(countBefore(messages, range.first) - marginMessages, end - screenful));
    const start = needed - needed % trimBatch;
    return {
      source, range, root, unread, error, loaded, messages: messages.slice(start, end),
      hasOlder: start > 0 || source.more, hasNewer: end < messages.length || this.hasNewer,
    };
  }

  /** Reports whether a state has the current source and range. */
  isCurrent({ source, range }: HistoryState): boolean {
    return source === this.source && this.hasRange(range);
  }

  setRange(range: SequenceRange): void {
    if (this.hasRange(range)) return;
    this.range = range;
    this.onChange();
  }

  loadFirstPage(): void {
    this.loadBackward(!this.source.loaded);
    const timeline = this.space.timeline(this.thread); // the composer and the read state use it beside an excerpt
    if (!timeline.loaded) timeline.loadOlder().catch(() => undefined);
  }

  /** Loads the previous page if the window needs it. */
  loadOlder(): void {
    const [first] = this.state.messages;
    this.loadBackward(this.source.more && first === this.source.messages[0]);
  }

  /** Loads the next page if the window needs it. */
  loadNewer(): void {
    if (this.state.messages.at(-1) !== this.source.messages.at(-1)) return;
    if (!this.loading && this.source instanceof Excerpt && this.hasNewer) void this.awaitPage(this.source.loadNewer());
  }

  loadAround(sequence: number): void {
    this.setRange({ first: sequence, last: sequence });
    if (!this.hasLoaded(sequence)) this.setSource(new Excerpt(this.space, this.thread, sequence));
  }

  loadLatest(): void {
    this.setRange(latest);
    if (this.hasNewer) this.setSource(this.space.timeline(this.thread));
  }

  private get hasNewer(): boolean {
    return this.source instanceof Excerpt && !this.source.reachesEnd;
  }

  private get root(): Message | undefined {
    return this.thread ? this.space.timeline().find(this.thread) : undefined;
  }

  private hasRange({ first, last }: SequenceRange): boolean {
    return first === this.range.first && last === this.range.last;
  }

  private hasLoaded(sequence: number): boolean {
    const { messages, more } = this.source;
    return (!more || sequence >= (messages[0]?.sequence ?? Infinity)) && sequence <= (messages.at(-1)?.sequence ?? 0);
  }

  private readUnread(): HistoryState['unread'] {
    const unread = this.space.reads.findThread(this.thread);
    return unread ? { after: unread.first - 1, until: this.space.info.sequence } : { after: 0, until: 0 };
  }

  private setSource(source: Timeline | Excerpt): void {
    this.source = source;
    this.loading = false;
    this.error = '';
    this.loadFirstPage();
    this.onChange();
  }

  private loadBackward(needsPage: boolean): void {
    const needsRoot = this.thread > 0 && !this.root;
    if (this.loading || (!needsPage && !needsRoot)) return;
    void this.awaitPage(Promise.all([needsPage && this.source.loadOlder(), needsRoot && this.space.fetchMessage(this.thread)]));
  }

  private async awaitPage(page: Promise<unknown>): Promise<void> {
    const { source } = this;
    this.loading = true;
    const error = await page.then(() => '', (e: unknown) => failureOf(e).code);
    if (source !== this.source) return;
    this.loading = false;
    this.error = error;
    this.onChange();
  }
}
