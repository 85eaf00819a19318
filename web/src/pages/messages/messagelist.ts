// The scrolling history of a space or a thread.

import { failureOf } from '../../lib/api';
import { language, raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import { h, setChildren, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { Excerpt } from '../../lib/messaging/excerpt';
import type { Message } from '../../lib/messaging/message';
import type { OutboxEntry } from '../../lib/messaging/outboxstore';
import type { Timeline } from '../../lib/messaging/timeline';
import { PartCache, textButton } from './context';
import type { Part } from './context';
import { messageRow, noticeRow, pendingRow } from './messagerow';
import type { RowHost } from './messagerow';
import { listNames } from './names';

const continuationMs = 5 * 60_000;
const bottomSlackPixels = 40;
const preloadPixels = 300;
const maxNamedReaders = 3;

type Item =
  | { key: string; divider: Text; unread: boolean }
  | { key: string; message: Message; continued: boolean }
  | { key: string; entry: OutboxEntry; continued: boolean };

function describeDay(date: Date): Text {
  const isDaysAgo = (days: number): boolean => date.toDateString() === new Date(new Date().setDate(new Date().getDate() - days)).toDateString();
  return isDaysAgo(0) ? m('today') : isDaysAgo(1) ? m('yesterday') : raw(date.toLocaleDateString(language(), { dateStyle: 'full' }));
}

export class MessageList implements Part {
  readonly element: HTMLElement;
  private readonly host: RowHost;
  private readonly thread: number;
  /** An excerpt replaces the latest messages while the list shows an old one. */
  private timeline: Timeline | Excerpt;
  /** The message that the list was opened at. */
  private target = { sequence: 0, shown: true };
  private readonly rows = h('div');
  private readonly top = h('p', { class: 'msg-notice' });
  private readonly older = textButton(m('loadOlder'), 'load-older', () => this.loadOlder());
  private readonly newer = textButton(m('loadNewer'), 'load-newer', () => this.loadNewer());
  private readonly receipts = h('p', { class: 'msg-receipts' });
  private readonly jump = h('button', { class: 'button small msg-jump', type: 'button', hidden: true, data: { action: 'latest' } }, icon('down'), m('jumpToLatest'));
  private readonly scroller: HTMLElement;
  private readonly parts = new PartCache<Part>();
  private readonly resizes = new ResizeObserver(() => { if (this.pinned) this.scrollToEnd(); });
  private items = new Map<string, Item>();
  /** The range of the messages that were unread when the list opened. */
  private readonly unread: { after: number; until: number };
  private pinned = true;
  private positioned = false;
  private loading = false;
  private error = '';

  constructor(host: RowHost, thread: number) {
    this.host = host;
    this.thread = thread;
    this.timeline = host.space.timeline(thread);
    const { read, sequence } = host.space.info;
    this.unread = { after: read, until: thread ? 0 : sequence };
    const content = h('div', { class: 'msg-content' }, h('div', { class: 'msg-top' }, this.top, this.older), this.rows, h('div', { class: 'msg-top msg-bottom' }, this.newer), this.receipts);
    this.scroller = h('div', {
      class: 'msg-scroller', role: 'region', label: m(thread ? 'thread' : 'history'), tabIndex: 0,
      on: { scroll: () => this.handleScroll(), keydown: (e) => this.handleKey(e) },
    }, content);
    this.element = h('div', { class: 'msg-list' }, this.scroller, this.jump);
    this.jump.addEventListener('click', () => this.scrollToEnd());
    this.resizes.observe(this.scroller);
    this.resizes.observe(content);
    this.loadOlder(!this.timeline.loaded);
  }

  /** Whether the user can see the latest message. */
  get showsEnd(): boolean {
    return this.pinned && this.positioned && this.scroller.offsetParent !== null;
  }

  update(): void {
    const { timeline, scroller } = this;
    const anchor = this.pinned ? undefined : this.listRows().find((row) => row.offsetTop >= scroller.scrollTop);
    const offset = (anchor?.offsetTop ?? 0) - scroller.scrollTop;
    const items = this.listItems();
    this.items = new Map(items.map((item) => [item.key, item]));
    setChildren(this.rows, this.parts.sync(items, (item) => item.key, (item) => this.createPart(item)).map((part) => part.element));
    setText(this.top, this.error ? describeError(this.error) : !timeline.loaded ? m('loading') : timeline.more || this.thread ? raw('') : m('beginning'));
    this.older.hidden = !this.error && (!timeline.loaded || !timeline.more);
    setText(this.older, m(this.error ? 'retry' : 'loadOlder'));
    this.newer.hidden = this.reachesEnd || !timeline.loaded;
    setText(this.receipts, this.describeReaders());
    if (anchor?.isConnected && Math.abs(anchor.offsetTop - offset - scroller.scrollTop) > 1) scroller.scrollTop = anchor.offsetTop - offset;
    else if (this.pinned) scroller.scrollTop = scroller.scrollHeight;
    if (!this.positioned && timeline.loaded && scroller.offsetParent) this.scrollToUnread();
    if (this.target.sequence) this.markTarget();
  }

  /** Scrolls to a message and marks it. */
  reveal(sequence: number): void {
    this.target = { sequence, shown: false };
    this.positioned = true;
    this.setPinned(false);
    if (!this.timeline.messages.some((message) => message.sequence === sequence)) this.showTimeline(new Excerpt(this.host.space, this.thread, sequence));
  }

  scrollToEnd(): void {
    this.target.shown = true;
    if (!this.reachesEnd) this.showTimeline(this.host.space.timeline(this.thread));
    this.scroller.scrollTop = this.scroller.scrollHeight;
    this.setPinned(true);
  }

  close(): void {
    this.resizes.disconnect();
  }

  private get reachesEnd(): boolean {
    return !(this.timeline instanceof Excerpt) || this.timeline.reachesEnd;
  }

  private showTimeline(timeline: Timeline | Excerpt): void {
    this.timeline = timeline;
    this.loading = false;
    this.error = '';
    this.loadOlder(!timeline.loaded);
    this.host.context.redraw();
  }

  private markTarget(): void {
    const { target, scroller } = this;
    const rows = this.listRows();
    const found = rows.find((row) => row.dataset['sequence'] === String(target.sequence));
    for (const row of rows) row.classList.toggle('found', row === found);
    if (target.shown || !this.timeline.loaded || !scroller.offsetParent) return;
    target.shown = true;
    if (found) scroller.scrollTop = found.offsetTop - Math.max(0, scroller.clientHeight - found.offsetHeight) / 2;
    else this.host.context.app.notice(describeError('not_found'), 'warn');
    this.handleScroll();
  }

  private scrollToUnread(): void {
    this.positioned = true;
    const divider = this.rows.querySelector<HTMLElement>('.msg-divider.unread');
    if (divider) this.scroller.scrollTop = divider.offsetTop - bottomSlackPixels;
    this.handleScroll();
    this.host.context.redraw();
  }

  private setPinned(pinned: boolean): void {
    if (pinned === this.pinned) return;
    this.pinned = this.jump.hidden = pinned;
    this.host.context.redraw();
  }

  private handleScroll(): void {
    const { scrollTop, scrollHeight, clientHeight } = this.scroller;
    const below = scrollHeight - scrollTop - clientHeight;
    if (!this.target.shown || !this.timeline.loaded) return;
    this.setPinned(this.reachesEnd && below < bottomSlackPixels);
    if (scrollTop < preloadPixels && !this.error) this.loadOlder();
    if (below < preloadPixels && !this.error) this.loadNewer();
  }

  private loadOlder(needed = this.timeline.more): void {
    const { space } = this.host;
    const lacksRoot = this.thread > 0 && !space.timeline().find(this.thread);
    if (this.loading || (!needed && !lacksRoot)) return;
    this.awaitPage(Promise.all([needed && this.timeline.loadOlder(), lacksRoot && space.fetchMessage(this.thread)]));
  }

  private loadNewer(): void {
    if (!this.loading && this.timeline instanceof Excerpt && !this.reachesEnd) this.awaitPage(this.timeline.loadNewer());
  }

  private awaitPage(page: Promise<unknown>): void {
    const { timeline, host: { context } } = this;
    this.loading = true;
    void page.then(() => '', (e: unknown) => failureOf(e).code).then((error) => {
      if (timeline !== this.timeline) return;
      this.loading = false;
      this.error = error;
      context.redraw();
    });
  }

  private listRows(): HTMLElement[] {
    return [...this.rows.querySelectorAll<HTMLElement>('.msg-row')];
  }

  // The list is one tab stop. The arrow keys move between messages, and Tab enters their toolbar.
  private handleKey(e: KeyboardEvent): void {
    const rows = this.listRows();
    const at = e.target === this.scroller ? rows.length : rows.indexOf(e.target as HTMLElement);
    if (at < 0 || e.altKey || (e.key !== 'ArrowUp' && e.key !== 'ArrowDown')) return;
    e.preventDefault();
    rows[Math.min(rows.length - 1, at + (e.key === 'ArrowUp' ? -1 : 1))]?.focus();
  }

  private listItems(): Item[] {
    const { space, context: { client } } = this.host;
    const root = this.thread ? space.timeline().find(this.thread) : undefined;
    const items: Item[] = [];
    const continues = (sender: string, at: number): boolean => {
      const last = items.at(-1);
      if (last && 'entry' in last) return true;
      if (!last || !('message' in last)) return false;
      const { message } = last;
      return message.kind === 'text' && message.sender === sender && message.replies === 0 && at - message.created.getTime() < continuationMs;
    };
    if (root && !this.timeline.more) {
      items.push({ key: 'root', message: root, continued: false });
      if (root.replies > 0) items.push({ key: `replies ${root.replies}`, divider: m(root.replies === 1 ? 'replyCountOne' : 'replyCount', { count: root.replies }), unread: false });
    }
    const firstUnread = this.timeline.messages.find(({ sequence }) => sequence > this.unread.after && sequence <= this.unread.until);
    const stored = new Set<string>();
    let day = root?.created.toDateString() ?? '';
    for (const message of this.timeline.messages) {
      const { sequence, created, sender, kind, id } = message;
      if (!['text', 'joined', 'left'].includes(kind)) continue;
      if (sender === client.account) stored.add(id);
      if (created.toDateString() !== day) items.push({ key: `day ${sequence}`, divider: describeDay(created), unread: false });
      if (message === firstUnread) items.push({ key: 'unread', divider: m('newMessages'), unread: true });
      day = created.toDateString();
      items.push({ key: String(sequence), message, continued: continues(sender, created.getTime()) });
    }
    for (const entry of this.reachesEnd ? client.outbox.entries : []) {
      if (entry.space === space.id && entry.thread === this.thread && !stored.has(entry.id)) items.push({ key: entry.id, entry, continued: continues(client.account, Date.now()) });
    }
    return items;
  }

  private createPart(item: Item): Part {
    // A key always names the same kind of item. A removed row may still finish an action.
    const follow = <T extends Item>(first: T) => (): T => (this.items.get(first.key) as T | undefined) ?? first;
    if ('entry' in item) return pendingRow(this.host.context, this.host.space, follow(item));
    if ('message' in item) return item.message.kind === 'text' ? messageRow(this.host, follow(item)) : noticeRow(this.host.context, item.message);
    const element = h('p', { class: `msg-divider${item.unread ? ' unread' : ''}` });
    return { element, update: () => setText(element, follow(item)().divider) };
  }

  private describeReaders(): Text {
    const { space, context: { client } } = this.host;
    const last = this.timeline.messages.at(-1);
    if (this.thread || !this.reachesEnd || last?.kind !== 'text') return raw('');
    const readers = (space.members.current ?? []).filter(({ account, read }) => read >= last.sequence && account !== client.account && account !== last.sender);
    if (readers.length > maxNamedReaders) return m('seenByCount', { count: readers.length });
    return readers.length > 0 ? m('seenBy', { names: listNames(client, readers.map(({ account }) => account)) }) : raw('');
  }
}
