// One message in a list: stored, or waiting in the outbox.

import { clock, language, raw } from '../../ui/i18n';
import type { Text } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import { h, setAttribute, setChildren, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { menuFor } from '../../ui/menu';
import type { Entry } from '../../ui/menu';
import { avatar } from '../../ui/parts';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Message } from '../../lib/messaging/message';
import type { OutboxEntry } from '../../lib/messaging/outboxstore';
import type { Space } from '../../lib/messaging/space';
import { botTag } from './bottag';
import { emojiEntries } from './composer';
import { renderContent, toPlainText } from './content';
import { PartCache, iconButton, onChange, perform, textButton } from './context';
import type { Context, Part } from './context';
import { confirmAction } from './dialogs';
import { renderFiles } from './filecards';
import { externalTag, isExternal, listNames, nameOf } from './names';
import { isReadOnly } from './readonly';

/** What a row needs of its list. */
export interface RowHost {
  readonly context: Context;
  readonly space: Space;
  edit(message: Message): void;
  /** Null inside a thread. */
  readonly threads: { open(root: number): void; hasUnread(root: number): boolean } | null;
}

function renderHead(client: MessagingClient, sender: string, created: Date | null): HTMLElement {
  const name = nameOf(client, sender);
  const time = created && h('time', { title: raw(created.toLocaleString(language(), { dateStyle: 'full', timeStyle: 'short' })) }, clock(created));
  return h('div', { class: 'msg-head' }, avatar(name), h('strong', { title: raw(client.directory.get(sender)?.email ?? '') }, name), botTag(sender), isExternal(client, sender) && externalTag(sender), time);
}

export function noticeRow({ client }: Context, { kind, sender, accounts, changedBy }: Message): Part {
  const element = h('p', { class: 'msg-notice' });
  const findActor = (account: string): string => changedBy?.get(account) ?? sender;
  const describe = (actor: string): string => {
    const changed = accounts.filter((account) => findActor(account) === actor);
    const own = changed.every((account) => account === actor);
    const key = kind === 'joined' ? (own ? 'rejoined' : 'joined') : own ? 'left' : 'removed';
    return m(key, { sender: nameOf(client, actor), names: listNames(client, changed) });
  };
  return { element, update: () => setText(element, raw([...new Set(accounts.map(findActor))].map(describe).join(' · '))) };
}

/** `read` returns the message's current state, and whether it continues the previous one. */
export function messageRow(host: RowHost, read: () => { message: Message; continued: boolean }): Part {
  const { context, context: { client } } = host;
  const current = (): Message => read().message;
  const head = h('div');
  const body = h('div', { class: 'msg-body' });
  const reactions = h('div', { class: 'msg-reactions' });
  const replies = h('button', { class: 'msg-replies', type: 'button', data: { action: 'open-thread' }, on: { click: () => host.threads?.open(current().sequence) } });
  const element = h('article', { class: 'msg-row', tabIndex: -1, data: { sequence: String(current().sequence) } }, head, body, reactions, replies);
  const chips = new PartCache<Part>();
  const toggle = reactionToggler(host, current);
  let toolbar: HTMLElement | null = null;
  for (const type of ['pointerenter', 'focusin']) {
    element.addEventListener(type, () => { toolbar ??= element.appendChild(renderToolbar(host, current, toggle)); });
  }

  const drawHead = onChange((_name: Text) => head.replaceChildren(renderHead(client, current().sender, current().created)));
  const drawBody = onChange((revision: number, deleted: boolean, unreadable: boolean, _text: string) => {
    const { content } = current();
    if (!content) body.replaceChildren(h('p', { class: `msg-absent${unreadable ? ' unreadable' : ''}` }, unreadable && icon('warning'), m(deleted ? 'deleted' : 'unreadable')));
    else body.replaceChildren(...renderContent(context, content), ...(revision > 0 ? [h('span', { class: 'msg-edited' }, m('edited'))] : []), ...renderFiles(context, host.space, content, true));
    element.classList.toggle('deleted', deleted);
    element.classList.toggle('mentioned', content?.mentions?.includes(client.account) ?? false);
  });
  const drawReplies = onChange((count: number, unread: boolean) => {
    replies.hidden = count === 0;
    replies.classList.toggle('unread', unread);
    replies.replaceChildren(icon('chat'), m(count === 1 ? 'replyCountOne' : 'replyCount', { count }));
  });

  return {
    element,
    update() {
      const { message, continued } = read();
      element.classList.toggle('continued', continued);
      drawHead(nameOf(client, message.sender));
      drawBody(message.revision, message.deleted, message.unreadable, message.content ? toPlainText(client, message.content) : '');
      drawReplies(host.threads ? message.replies : 0, host.threads?.hasUnread(message.sequence) ?? false);
      setChildren(reactions, chips.sync([...message.reactions.keys()].sort(), (emoji) => emoji, (emoji) => reactionChip(client, emoji, current, toggle)).map((chip) => chip.element));
    },
  };
}

/** A request replaces all the account's reactions, so each toggle waits for the previous one. */
function reactionToggler({ context, space }: RowHost, current: () => Message): (emoji: string) => void {
  let queue: Promise<unknown> = Promise.resolve();
  return (emoji) => {
    queue = queue.then(() => {
      const message = space.timeline(current().thread).find(current().sequence) ?? current();
      const own = [...message.reactions].filter(([, accounts]) => accounts.includes(context.client.account)).map(([one]) => one);
      return perform(context, space.react(message, ...(own.includes(emoji) ? own.filter((one) => one !== emoji) : [...own, emoji])));
    });
  };
}

function reactionChip(client: MessagingClient, emoji: string, current: () => Message, toggle: (emoji: string) => void): Part {
  const element = h('button', { class: 'msg-chip', type: 'button', data: { emoji }, on: { click: () => toggle(emoji) } });
  return {
    element,
    update() {
      const accounts = current().reactions.get(emoji) ?? [];
      setText(element, raw(`${emoji} ${accounts.length}`));
      setAttribute(element, 'title', m('reacted', { emoji, names: listNames(client, accounts) }));
      setAttribute(element, 'aria-pressed', String(accounts.includes(client.account)));
    },
  };
}

function renderToolbar(host: RowHost, current: () => Message, toggle: (emoji: string) => void): HTMLElement {
  const react = iconButton('smile', m('react'), 'react');
  const more = iconButton('more', m('more'), 'message-menu');
  return h('div', { class: 'msg-toolbar' }, react, menuFor(react, m('react'), () => emojiEntries(toggle)),
    host.threads !== null && iconButton('chat', m('reply'), 'reply', () => host.threads?.open(current().sequence)),
    more, menuFor(more, m('more'), () => listActions(host, current())));
}

function listActions(host: RowHost, message: Message): Entry[] {
  const { space, context: { app, client } } = host;
  const { content } = message;
  const own = message.sender === client.account;
  const text = content ? content.meeting ?? toPlainText(client, content) : m('unreadable');
  const entries: Entry[] = [{ label: m('copy'), action: 'copy', glyph: 'link', run: () => void app.copy(text, m('copied')) }];
  if (own && !isReadOnly(space) && (content?.text || content?.files)) entries.push({ label: m('edit'), action: 'edit', glyph: 'edit', run: () => host.edit(message) });
  if ((own || space.info.moderator) && !space.info.archived) {
    entries.push({ label: m('delete'), action: 'delete', glyph: 'close', danger: true, run: () => confirmAction(m('deleteTitle'), m('deleteText'), m('delete'), () => space.delete(message)) });
  }
  return entries;
}

/** `space` is null if the account is no longer a member. */
export function pendingRow(context: Context, space: Space | null, read: () => { entry: OutboxEntry; continued: boolean }): Part {
  const { client } = context;
  const { id, content } = read().entry;
  const status = h('div', { class: 'msg-status' });
  const body = h('div', { class: 'msg-body' }, ...renderContent(context, content), ...renderFiles(context, space, content, false));
  const element = h('article', { class: 'msg-row pending', tabIndex: -1 }, renderHead(client, client.account, null), body, status);
  const drawHead = onChange((_name: Text) => element.firstElementChild?.replaceWith(renderHead(client, client.account, null)));
  const drawStatus = onChange((error: string, connected: boolean) => {
    const discard = textButton(m('discard'), 'discard', () => void perform(context, client.outbox.discard(id)));
    status.dataset['state'] = error ? 'failed' : connected ? 'sending' : 'waiting';
    if (error) status.replaceChildren(h('span', { role: 'alert' }, m('notSent', { reason: describeError(error) })), textButton(m('retry'), 'retry', () => void perform(context, client.outbox.retry(id))), discard);
    else status.replaceChildren(icon('clock'), m(connected ? 'sending' : 'waiting'), discard);
  });
  return {
    element,
    update() {
      const { entry, continued } = read();
      element.classList.toggle('continued', continued);
      drawHead(nameOf(client, client.account));
      drawStatus(entry.error, client.connected);
    },
  };
}
