// An open space: its header, history and composer, and the side panel with a thread or the details.

import { link } from '../account/corner';
import { raw, t } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h, setAttribute, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { Space } from '../../lib/messaging/space';
import type { Presence } from '../../lib/messaging/wire';
import { botTag } from './bottag';
import { Composer } from './composer';
import { toPlainText } from './content';
import { hasTouchKeyboard, iconButton, isComposing, onChange, pathOfSpace, perform } from './context';
import type { Context, Part } from './context';
import { details } from './details';
import { MessageList } from './messagelist';
import type { RowHost } from './messagerow';
import { badgeAvatar, describePresence, externalTag, nameOf, titleOf } from './names';
import { createReadOnlyNotice, isReadOnly } from './readonly';
import { ReadState } from './readstate';

const membersRetryMs = 5000;
const maxAnnouncedLength = 200;

/** The history and the composer of a space or a thread. */
function pane(context: Context, space: Space, thread: number, threads: RowHost['threads']): Part & { list: MessageList; composer: Composer } {
  const list = new MessageList({ context, space, threads, edit: (message) => composer.edit(message) }, thread);
  const composer = new Composer(context, space, thread, () => list.scrollToEnd());
  const notice = createReadOnlyNotice(space);
  const element = h('div', { class: 'msg-pane' }, list.element, composer.element, notice.element);
  composer.tray.listen(element);
  return {
    list, composer, element,
    update() {
      composer.update();
      notice.update();
      list.update();
    },
    close: () => list.close(),
  };
}

async function startMeeting({ app, client }: Context, space: Space): Promise<void> {
  const { room, link: meeting } = await app.meetings.createShared();
  await client.send(space, { text: '', meeting });
  await app.go(room);
}

function header(context: Context, space: Space, detailsButton: HTMLElement): Part {
  const { app, client } = context;
  const back = link(app, '/messages', 'plain msg-back', icon('down'));
  back.ariaLabel = m('back');
  const who = h('div', { class: 'msg-who' });
  const meet = h('button', { class: 'button small msg-meet', type: 'button', label: m('startMeeting'), data: { action: 'start-meeting' } }, icon('camera'), h('span', {}, m('startMeeting')));
  meet.addEventListener('click', () => {
    meet.disabled = true;
    void perform(context, startMeeting(context, space)).then(() => { meet.disabled = false; });
  });
  const draw = onChange((title: Text, count: number, external: boolean, presence: Presence | undefined) => {
    const { peer } = space.info;
    const about = peer ? [presence && describePresence(presence), client.directory.get(peer)?.email].filter(Boolean).join(' · ') : m(count === 1 ? 'memberCountOne' : 'memberCount', { count });
    who.replaceChildren(badgeAvatar(title, !peer, presence),
      h('div', { class: 'msg-lines' }, h('div', { class: 'msg-tagged' }, h('h2', {}, title), botTag(space.info.peer), external && externalTag()), h('span', { class: 'help' }, raw(about))));
  });
  return {
    element: h('header', { class: 'msg-bar' }, back, who, meet, detailsButton),
    update: () => draw(titleOf(client, space), space.info.members, space.info.external, client.activity.getPresence(space.info.peer)),
  };
}

export class Conversation implements Part {
  readonly element: HTMLElement;
  readonly space: Space;
  private readonly context: Context;
  private readonly header: Part;
  private readonly main: ReturnType<typeof pane>;
  private readonly readState: ReadState;
  private readonly detailsButton = iconButton('people', m('details'), 'details', () => this.toggleDetails());
  private readonly externalText = h('span');
  private readonly external = h('p', { class: 'msg-banner' }, icon('globe'), this.externalText);
  private readonly newReplies = h('button', { class: 'msg-banner replies', type: 'button', data: { action: 'unread-threads' } });
  private readonly announcer = h('p', { class: 'said', live: 'polite' });
  private readonly stopAnnouncing: () => void;
  private membersTimer: ReturnType<typeof setTimeout> | undefined;
  /** `shows` is a thread's first sequence number, or the details. */
  private panel: { shows: number | 'details'; element: HTMLElement; part: Part; list?: MessageList } | null = null;
  private thread = 0;
  private closed = false;

  constructor(context: Context, space: Space) {
    const { client } = context;
    this.context = context;
    this.space = space;
    this.readState = new ReadState(client, space, context.redraw);
    this.header = header(context, space, this.detailsButton);
    this.main = pane(context, space, 0, { open: (root) => this.visitThread(root), hasUnread: (root) => this.readState.threads.has(root) });
    this.newReplies.addEventListener('click', () => this.visitThread(Math.min(...this.readState.threads)));
    this.element = h('main', { class: 'msg-conversation' },
      h('div', { class: 'msg-main' }, this.header.element, this.external, this.newReplies, this.main.element), this.announcer);
    this.stopAnnouncing = client.on('message', (of, { sender, content }, isNew) => {
      if (of !== space || !isNew || !content || sender === client.account) return;
      setText(this.announcer, m('announcement', { name: nameOf(client, sender), text: toPlainText(client, content).slice(0, maxAnnouncedLength) || m('meetingStarted') }));
    });
    this.loadMembers();
  }

  /** Follows the `thread` parameter of the address. */
  showThread(thread: number): void {
    if (thread === this.thread) return;
    this.thread = thread;
    this.setPanel(thread || null);
  }

  /** Shows a message of the space or of the open thread, whose first message the space then shows. */
  reveal(sequence: number): void {
    if (this.panel?.shows === 'details') this.setPanel(null);
    this.main.list.reveal(this.thread || sequence);
    this.panel?.list?.reveal(sequence);
  }

  focus(): void {
    if (!hasTouchKeyboard() && !this.panel) this.main.composer.focus();
  }

  update(): void {
    const { readState, space } = this;
    readState.threads.delete(this.thread);
    this.header.update();
    this.element.classList.toggle('read-only', isReadOnly(space));
    const { external, host, unreachable } = space.info;
    this.external.hidden = !external;
    setText(this.externalText, host ? m(unreachable ? 'hostUnreachable' : 'hostedNotice', { domain: host }) : m('externalNotice'));
    this.newReplies.hidden = readState.threads.size === 0;
    setText(this.newReplies, m('unreadThreads', { count: readState.threads.size }));
    setAttribute(this.detailsButton, 'aria-expanded', String(this.panel?.shows === 'details'));
    this.main.update();
    this.panel?.part.update();
    readState.update(this.main.list.showsEnd);
    for (const { account } of space.members.current ?? []) this.context.client.directory.get(account); // for mention completion
  }

  close(): void {
    this.closed = true;
    clearTimeout(this.membersTimer);
    this.stopAnnouncing();
    this.readState.close();
    this.main.close?.();
    this.panel?.part.close?.();
  }

  private loadMembers(): void {
    this.space.members.list().catch(() => { if (!this.closed) this.membersTimer = setTimeout(() => this.loadMembers(), membersRetryMs); });
  }

  private visitThread(root: number): void {
    this.context.app.visit(pathOfSpace(this.space.id, root));
  }

  private toggleDetails(): void {
    if (this.thread) {
      this.thread = 0;
      this.visitThread(0);
    }
    this.setPanel(this.panel?.shows === 'details' ? null : 'details');
  }

  private setPanel(shows: number | 'details' | null): void {
    const { context, space, panel: previous } = this;
    previous?.part.close?.();
    previous?.element.remove();
    this.panel = null;
    context.redraw();
    if (shows === null) return previous?.shows === 'details' ? this.detailsButton.focus() : this.focus();
    const thread = shows === 'details' ? null : pane(context, space, shows, null);
    const part = thread ?? details(context, space);
    const title = m(thread ? 'thread' : 'details');
    const dismiss = (): void => (thread ? this.visitThread(0) : this.setPanel(null));
    const closeButton = iconButton('close', t('control.close'), 'close-panel', dismiss);
    const element = h('div', { class: 'msg-panel' }, h('header', { class: 'msg-bar' }, h('h2', {}, title), closeButton), part.element);
    element.addEventListener('keydown', (e) => { if (e.key === 'Escape' && !isComposing(e)) dismiss(); });
    this.panel = { shows, element, part, list: thread?.list };
    this.element.append(element);
    if (thread && !hasTouchKeyboard()) thread.composer.focus();
    else closeButton.focus();
  }
}
