// The field in which a message is written or edited.

import { raw } from '../../ui/i18n';
import { emojiRows, m } from '../../ui/text/messaging';
import { h, setText } from '../../ui/dom';
import { icon } from '../../ui/icons';
import { menuFor } from '../../ui/menu';
import type { Entry } from '../../ui/menu';
import type { Person } from '../../lib/messaging/directory';
import type { Message } from '../../lib/messaging/message';
import type { Space } from '../../lib/messaging/space';
import { hasTouchKeyboard, iconButton, isComposing, perform, textButton } from './context';
import type { Context, Part } from './context';
import { Mentions, findMentionQuery } from './mentions';
import { matchesQuery, nameOf } from './names';
import { isReadOnly } from './readonly';
import { Suggestions } from './suggestions';
import { Tray } from './tray';

const maxSuggestions = 6;

interface Draft { text: string; mentions: Mentions }

/** Drafts by space and thread. They last as long as the page, and are never stored. */
const drafts = new WeakMap<Space, Map<number, Draft>>();

export function emojiEntries(choose: (emoji: string) => void): Entry[] {
  return emojiRows.map((row) => ({ row: row.map((emoji) => ({ label: raw(emoji), action: `emoji-${emoji}`, run: () => choose(emoji) })) }));
}

export class Composer implements Part {
  readonly element: HTMLElement;
  readonly tray: Tray;
  private readonly context: Context;
  private readonly space: Space;
  private readonly thread: number;
  private readonly input: HTMLTextAreaElement;
  private readonly sendButton: HTMLButtonElement;
  private readonly typing = h('p', { class: 'msg-typing' });
  private readonly editBar: HTMLElement;
  private readonly suggestions: Suggestions;
  private readonly sent: () => void;
  /** The draft of a new message, which an edit leaves intact. */
  private readonly draft: Draft;
  private editing: (Draft & { message: Message }) | null = null;

  constructor(context: Context, space: Space, thread: number, sent: () => void) {
    this.context = context;
    this.space = space;
    this.thread = thread;
    this.sent = sent;
    this.tray = new Tray(context, space, thread);
    const ofSpace = drafts.get(space) ?? new Map<number, Draft>();
    this.draft = ofSpace.get(thread) ?? { text: '', mentions: new Mentions() };
    drafts.set(space, ofSpace.set(thread, this.draft));
    const label = m(thread ? 'composeReply' : 'compose');
    this.input = h('textarea', {
      rows: 1, label, placeholder: label, value: this.draft.text,
      on: { input: () => this.handleInput(), keydown: (e) => this.handleKey(e), click: () => this.suggest(), blur: () => this.suggestions.show([]) },
    });
    this.suggestions = new Suggestions(this.input, m('mentionChoices'), (person) => this.insertMention(person));
    this.editBar = h('div', { class: 'msg-editing', hidden: true }, icon('edit'), h('span', {}, m('editing')), textButton(m('cancel'), 'cancel-edit', () => this.setEditing(null)));
    this.sendButton = h('button', { class: 'round primary', type: 'submit', label: m('send'), title: m('send'), data: { action: 'send' } }, icon('send'));
    this.sendButton.addEventListener('mousedown', (e) => e.preventDefault()); // keeps a touch keyboard open
    const emoji = iconButton('smile', m('insertEmoji'), 'insert-emoji');
    const emojiMenu = menuFor(emoji, m('insertEmoji'), () => emojiEntries((chosen) => this.insert(chosen, this.input.selectionStart)));
    this.element = h('form', { class: 'msg-composer', on: { submit: (e) => { e.preventDefault(); void this.submit(); } } },
      this.typing, this.suggestions.element, this.editBar, this.tray.element,
      h('div', { class: 'msg-input' }, this.input, this.tray.button, this.tray.picker, emoji, emojiMenu, this.sendButton),
      thread === 0 && h('p', { class: 'msg-hint' }, m('composeHelp')));
    requestAnimationFrame(() => this.fit());
  }

  update(): void {
    const { client } = this.context;
    const [first, second] = client.activity.listTyping(this.space.id, this.thread);
    setText(this.typing, second ? m('typingMany') : first ? m('typingOne', { name: nameOf(client, first) }) : raw(''));
    this.updateTray();
    this.sendButton.disabled = !this.canSubmit();
  }

  focus(): void {
    this.input.focus();
  }

  edit(message: Message): void {
    const mentions = new Mentions();
    this.setEditing({ message, mentions, text: mentions.decode(message.content?.text ?? '', (account) => nameOf(this.context.client, account)) });
  }

  private updateTray(): void {
    this.tray.setEnabled(!this.editing && !isReadOnly(this.space) && this.context.app.account.allows('files'));
  }

  private setEditing(editing: Composer['editing']): void {
    this.editing = editing;
    this.editBar.hidden = !editing;
    this.updateTray();
    this.sendButton.ariaLabel = this.sendButton.title = m(editing ? 'save' : 'send');
    this.setValue((editing ?? this.draft).text);
    this.focus();
  }

  private setValue(text: string): void {
    (this.editing ?? this.draft).text = this.input.value = text;
    this.suggestions.show([]);
    this.fit();
  }

  private fit(): void {
    const { style } = this.input;
    style.height = 'auto';
    if (this.input.value) style.height = `${this.input.scrollHeight}px`;
    this.sendButton.disabled = !this.canSubmit();
  }

  private canSubmit(): boolean {
    const { editing, tray } = this;
    const hasText = (editing ?? this.draft).text.trim() !== '';
    return editing ? hasText || editing.message.content?.files !== undefined : tray.isComplete && (hasText || !tray.isEmpty);
  }

  private handleInput(): void {
    (this.editing ?? this.draft).text = this.input.value;
    if (this.input.value && !this.editing) this.context.client.activity.announceTyping(this.space.id, this.thread);
    this.suggest();
    this.fit();
  }

  private handleKey(e: KeyboardEvent): void {
    if (isComposing(e) || e.altKey || this.suggestions.handleKey(e)) return;
    if (e.key === 'Enter' && !e.shiftKey && (e.ctrlKey || e.metaKey || !hasTouchKeyboard())) void this.submit();
    else if (e.key === 'Escape' && this.editing) this.setEditing(null);
    else if (e.key === 'ArrowUp' && this.input.value === '' && !this.editing) this.editLast();
    else if (e.key !== 'Tab' || e.shiftKey || !this.suggestions.accept()) return;
    e.preventDefault();
    e.stopPropagation();
  }

  private editLast(): void {
    const last = this.space.timeline(this.thread).messages.findLast(({ sender, content }) => sender === this.context.client.account && content?.text);
    if (last) this.edit(last);
  }

  private suggest(): void {
    const { client } = this.context;
    const typed = findMentionQuery(this.input.value, this.input.selectionStart);
    if (!typed) return this.suggestions.show([]);
    const people = (this.space.members.current ?? []).filter(({ account }) => account !== client.account)
      .map(({ account }) => client.directory.get(account) ?? { account, name: nameOf(client, account), email: '' });
    this.suggestions.show(people.filter(({ name, email }) => matchesQuery(name, typed.query) || matchesQuery(email, typed.query)).slice(0, maxSuggestions));
  }

  private insertMention({ account, name }: Person): void {
    const typed = findMentionQuery(this.input.value, this.input.selectionStart);
    this.insert(`${(this.editing ?? this.draft).mentions.label(account, name)} `, typed?.start ?? this.input.selectionStart);
  }

  private insert(text: string, start: number): void {
    this.input.setRangeText(text, start, this.input.selectionEnd, 'end');
    this.focus();
    this.handleInput();
    this.suggestions.show([]);
  }

  private async submit(): Promise<void> {
    const { context, space, thread, editing } = this;
    const { text, mentions } = editing ?? this.draft;
    if (!editing && !this.tray.isComplete) context.app.notice(m('uploadsIncomplete'), 'warn');
    if (!this.canSubmit()) return;
    const content = mentions.encode(text.trim());
    if (editing) {
      this.setEditing(null);
      if (content.text === editing.message.content?.text) return;
      if (await perform(context, space.edit(editing.message, { ...editing.message.content, ...content })) || this.editing) return;
      // After a conflict, saving again replaces the newer revision.
      return this.setEditing({ ...editing, message: space.timeline(editing.message.thread).find(editing.message.sequence) ?? editing.message });
    }
    this.setValue('');
    if (await this.tray.submit((files) => perform(context, context.client.send(space, { ...content, ...(files.length > 0 ? { files } : {}), thread })))) {
      if (this.draft.text === '') this.draft.mentions = new Mentions();
      return this.sent();
    }
    this.draft.text = text + this.draft.text;
    if (!this.editing) this.setValue(this.draft.text);
  }
}
