// The sidebar and the space that the address names.

import type { App } from '../meeting/app';
import { t } from '../../ui/i18n';
import { m } from '../../ui/text/messaging';
import { h, setChildren, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { MessagingClient } from '../../lib/messaging/client';
import { PartCache, isComposing, pathOfSpace, textButton } from './context';
import type { Context, Part } from './context';
import { Conversation } from './conversation';
import { openDirectDialog, openGroupDialog } from './dialogs';
import { pendingRow } from './messagerow';
import { needsAttention } from './notifications';
import { SearchPanel } from './searchpanel';
import { sidebar } from './sidebar';

const offlineGraceMs = 1500;
const maxPeersWatched = 100;

function readAddress(): { space: string; thread: number; message: number } {
  const readSequence = (name: string): number => {
    const value = Number(new URLSearchParams(location.search).get(name));
    return Number.isSafeInteger(value) && value > 0 ? value : 0;
  };
  return { space: location.pathname.split('/')[2] ?? '', thread: readSequence('thread'), message: readSequence('message') };
}

/** Fills the place of a conversation. It also offers the unsent messages of spaces that the user has left. */
function placeholder(context: Context): Part {
  const { client } = context;
  const text = h('p', { class: 'help' });
  const rows = h('div');
  const unsent = h('section', { class: 'msg-unsent' }, h('h3', {}, m('unsent')), rows);
  const parts = new PartCache<Part>();
  return {
    element: h('main', { class: 'msg-placeholder' }, icon('lock'), h('h2', {}, m('welcome')), text,
      h('div', { class: 'row center' }, textButton(m('newDirect'), 'new-direct', () => openDirectDialog(context), 'primary'), textButton(m('newGroup'), 'new-group', () => openGroupDialog(context), '')), unsent),
    update() {
      setText(text, m(readAddress().space ? 'notMember' : 'welcomeText'));
      const stranded = client.outbox.entries.filter((entry) => entry.error && !client.getSpace(entry.space));
      unsent.hidden = stranded.length === 0;
      setChildren(rows, parts.sync(stranded, ({ id }) => id, (entry) => pendingRow(context, null, () => ({ entry, continued: false }))).map((part) => part.element));
    },
  };
}

export function workspace(app: App, client: MessagingClient): Part {
  const closing = new AbortController();
  const { signal } = closing;
  let frame = 0;
  const redraw = (): void => {
    if (document.hidden) drawTitle(); // a hidden page gets no animation frames
    frame ||= requestAnimationFrame(update);
  };
  const context: Context = { app, client, redraw };
  const list = sidebar(context, () => readAddress().space, showSearch);
  const empty = placeholder(context);
  const offline = h('p', { class: 'msg-banner', hidden: true }, icon('warning'), m('offline'));
  const columns = h('div', { class: 'msg-columns' });
  const element = h('div', { class: 'msg-workspace' }, h('div', { role: 'status' }, offline), columns);
  let conversation: Conversation | null = null;
  let search: SearchPanel | null = null;
  let offlineTimer: ReturnType<typeof setTimeout> | undefined;

  /** Replaces the sidebar by a search for the text, or with null restores it. */
  function showSearch(text: string | null): void {
    search?.close();
    search = text === null ? null : new SearchPanel(context, text, () => showSearch(null));
    update();
    (search ?? list.element.querySelector<HTMLElement>('[data-action="search-messages"]'))?.focus();
  }

  // The title names no space, because browsers keep titles in their history.
  function drawTitle(): void {
    if (signal.aborted) return;
    const waiting = client.spaces.filter((space) => needsAttention(space.info)).length;
    document.title = `${waiting > 0 ? `(${waiting}) ` : ''}${m('title')} · ${t('app.name')}`;
  }

  function drawConnection(): void {
    if (!client.connected) {
      offlineTimer ??= setTimeout(() => { offline.hidden = false; }, offlineGraceMs);
      return;
    }
    clearTimeout(offlineTimer);
    offlineTimer = undefined;
    offline.hidden = true;
  }

  function update(): void {
    cancelAnimationFrame(frame);
    frame = 0;
    if (signal.aborted) return;
    const address = readAddress();
    const space = client.getSpace(address.space);
    const switched = conversation?.space !== space;
    if (switched) {
      conversation?.close();
      conversation = space ? new Conversation(context, space) : null;
    }
    setChildren(columns, [(search ?? list).element, (conversation ?? empty).element]);
    columns.classList.toggle('open', conversation !== null);
    conversation?.showThread(address.thread);
    if (conversation && address.message) {
      conversation.reveal(address.message);
      history.replaceState(null, '', pathOfSpace(address.space, address.thread)); // so that the same link works again
    }
    for (const part of [search ?? list, conversation ?? empty]) part.update();
    if (switched) conversation?.focus();
    const peers = client.spaces.map(({ info }) => info.peer).filter(Boolean).slice(0, maxPeersWatched);
    client.activity.followPresence([...peers, ...space?.members.current?.map(({ account }) => account) ?? []]);
    drawTitle();
    drawConnection();
  }

  function handleShortcut(e: KeyboardEvent): void {
    if (isComposing(e) || document.querySelector('dialog[open]')) return;
    if ((e.ctrlKey || e.metaKey) && e.key === 'k') {
      (search ?? list).element.querySelector('input')?.focus();
    } else if (e.altKey && (e.key === 'ArrowUp' || e.key === 'ArrowDown')) {
      const { spaces } = client;
      const next = spaces[spaces.findIndex(({ id }) => id === readAddress().space) + (e.key === 'ArrowUp' ? -1 : 1)];
      if (next) app.visit(pathOfSpace(next.id));
    } else return;
    e.preventDefault();
  }

  const unsubscribe = client.on('change', redraw);
  document.addEventListener('visibilitychange', redraw, { signal });
  document.addEventListener('keydown', handleShortcut, { signal });
  return {
    element, update,
    close() {
      closing.abort();
      unsubscribe();
      clearTimeout(offlineTimer);
      conversation?.close();
      search?.close();
      client.activity.followPresence([]);
      document.title = t('app.name');
    },
  };
}
