import { failureOf } from '../../../lib/api';
import { Excerpt } from '../../../lib/messaging/excerpt';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import type { Timeline } from '../../../lib/messaging/timeline';

export interface HistoryState {
  readonly source: Timeline | Excerpt;
  readonly messages: readonly Message[];
  /** The first message of a thread. */
  readonly root: Message | undefined;
  readonly loaded: boolean;
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  /** The error code of the last request. */
  readonly error: string;
}

/** Loads a contiguous part of a space or a thread: the latest messages, or an excerpt around an old one. */
export class HistoryLoader {
  readonly space: Space;
  readonly thread: number;
  /** The sequence numbers that were unread when the history opened. */
  readonly unread: { readonly after: number; readonly until: number };
  private readonly onChange: () => void;
  private source: Timeline | Excerpt;
  private loading = false;
  private error = '';

  constructor(space: Space, thread: number, onChange: () => void) {
    this.space = space;
    this.thread = thread;
    this.onChange = onChange;
    this.source = space.timeline(thread);
    this.unread = { after: space.info.read, until: thread ? 0 : space.info.sequence };
  }

  get state(): HistoryState {
    const { source, root, hasNewer, error } = this;
    return { source, root, hasNewer, error, messages: source.messages, loaded: source.loaded, hasOlder: source.more };
  }

  /** Reports whether a state has the current source. */
  isCurrent({ source }: HistoryState): boolean {
    return source === this.source;
  }

  loadFirstPage(): void {
    this.loadBackward(!this.source.loaded);
  }

  loadOlder(): void {
    this.loadBackward(this.source.more);
  }

  loadNewer(): void {
    if (!this.loading && this.source instanceof Excerpt && this.hasNewer) void this.awaitPage(this.source.loadNewer());
  }

  loadAround(sequence: number): void {
    if (!this.source.messages.some((message) => message.sequence === sequence)) this.setSource(new Excerpt(this.space, this.thread, sequence));
  }

  loadLatest(): void {
    if (this.hasNewer) this.setSource(this.space.timeline(this.thread));
  }

  private get hasNewer(): boolean {
    return this.source instanceof Excerpt && !this.source.reachesEnd;
  }

  private get root(): Message | undefined {
    return this.thread ? this.space.timeline().find(this.thread) : undefined;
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
