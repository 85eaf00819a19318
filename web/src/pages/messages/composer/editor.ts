import { maxFiles } from '../../../lib/messaging/attachment';
import type { Message } from '../../../lib/messaging/message';
import { addQuoteFallback, parseQuote } from '../../../lib/messaging/quote';
import type { Space } from '../../../lib/messaging/space';
import { shareOrigin } from '../../../lib/sharing';
import { trimMessage } from '../../../lib/typedtext';
import { Signal } from '../../../ui/signal';
import { m } from '../../../ui/text/messaging';
import { findRequest } from '../assistant/mention';
import { runAction } from '../context';
import type { Messaging } from '../context';
import { Mentions } from '../mentions';
import { fetchMentionable, listMentionable } from '../people/mentionable';
import { nameOf } from '../people/names';
import { findMentionedNonMembers } from '../people/nonmembers';
import { guardUnload } from '../unloadguard';
import { DraftFile } from './draftfile';
import { createFileHost, openDraft } from './drafts';
import type { Draft, DraftText } from './drafts';

interface Edit extends DraftText { readonly message: Message }

/** By draft, so that an edit outlasts a visit to another conversation. */
const edits = new WeakMap<Signal<Draft>, Signal<Edit | null>>();
/** The revisions whose edit awaits a response. */
const saving = new WeakSet<Message>();

/** The state and the actions of a composer. An edit of a stored message leaves the draft intact. */
export class Editor {
  readonly space: Space;
  readonly thread: number;
  readonly draft: Signal<Draft>;
  readonly edit: Signal<Edit | null>;
  private readonly messaging: Messaging;
  private readonly focusInput: () => void;

  constructor(messaging: Messaging, space: Space, thread: number, focusInput: () => void) {
    this.messaging = messaging;
    this.space = space;
    this.thread = thread;
    this.focusInput = focusInput;
    this.draft = openDraft(messaging.client, space, thread);
    this.edit = edits.get(this.draft) ?? new Signal<Edit | null>(null);
    edits.set(this.draft, this.edit);
  }

  /** The text in the field. */
  get current(): DraftText {
    return this.edit.get() ?? this.draft.get();
  }

  get canSubmit(): boolean {
    const edit = this.edit.get();
    const hasText = this.current.text.trim() !== '';
    return edit ? hasText || edit.message.content?.files !== undefined : !this.hasIncompleteUploads && (hasText || this.draft.get().uploads.length > 0);
  }

  setText(text: string): void {
    const edit = this.edit.get();
    if (edit) return this.edit.set({ ...edit, text });
    this.updateDraft({ text });
    if (text) this.messaging.client.activity.announceTyping(this.space.id, this.thread);
  }

  /** Sets or removes the quote of the draft. */
  setQuote(message: Message | null): void {
    this.updateDraft({ quote: parseQuote(message) });
    this.focusInput();
  }

  startEdit(message: Message): void {
    const mentions = new Mentions();
    this.setEdit({ message, mentions, text: mentions.decode(message.content?.text ?? '', (account) => nameOf(this.messaging.client, account)) });
  }

  editLastMessage(): void {
    const last = this.space.timeline(this.thread).messages.findLast(({ sender, content }) => sender === this.messaging.client.account && content?.text);
    if (last) this.startEdit(last);
  }

  cancelEdit(): void {
    this.setEdit(null);
  }

  attachFiles(files: readonly File[]): void {
    const replaced = this.draft.get().uploads.filter(({ isLost, entry }) => isLost && files.some(({ name }) => name === entry.name));
    const uploads = this.draft.get().uploads.filter((upload) => !replaced.includes(upload));
    for (const upload of replaced) upload.release();
    const host = createFileHost(this.messaging.client, this.space);
    const capacity = Math.max(0, maxFiles - uploads.length);
    if (files.length > capacity) this.messaging.app.notice(m('tooManyFiles', { count: maxFiles }), 'warn');
    this.updateDraft({ uploads: [...uploads, ...files.slice(0, capacity).map((file) => DraftFile.attach(host, file))] });
    this.focusInput();
  }

  removeUpload(upload: DraftFile): void {
    this.updateDraft({ uploads: this.draft.get().uploads.filter((other) => other !== upload) });
    upload.discard();
    this.focusInput();
  }

  /** Saves the edit or sends the draft, and restores it after a failure. Reports whether it has queued a new message. */
  async submit(): Promise<boolean> {
    const edit = this.edit.get();
    for (const upload of this.draft.get().uploads) upload.renewExpiredUpload();
    if (!edit && this.hasIncompleteUploads) this.messaging.app.notice(m('uploadsIncomplete'), 'warn');
    if (!this.canSubmit) return false;
    if (!edit) return !this.passToAssistant() && this.sendDraft();
    if (saving.has(edit.message)) return false;
    saving.add(edit.message);
    await guardUnload(this.saveEdit(edit)).finally(() => saving.delete(edit.message));
    return false;
  }

  private get hasIncompleteUploads(): boolean {
    return this.draft.get().uploads.some(({ state }) => state !== 'complete');
  }

  private updateDraft(changes: Partial<Draft>): void {
    this.draft.set({ ...this.draft.get(), ...changes });
  }

  private setEdit(edit: Edit | null): void {
    this.edit.set(edit);
    this.focusInput();
  }

  private async saveEdit(edit: Edit): Promise<void> {
    const { message, mentions, text } = edit;
    const { messaging: { client }, space } = this;
    if (client.connected) this.setEdit(null); // offline, the text stays in view until it is saved
    const content = mentions.encode(trimMessage(text), space.members.isPaged ? await fetchMentionable(client, space, text) : listMentionable(client, space));
    const edited = addQuoteFallback({ ...message.content, ...content }, this.space.id, shareOrigin());
    const isSaved = content.text === message.content?.text || await runAction(this.messaging, space.edit(message, edited));
    const isAdded = (account: string): boolean => account !== client.account && !message.content?.mentions?.includes(account);
    if (isSaved && content.text !== message.content?.text && content.mentions.some(isAdded)) this.messaging.app.notice(m('editNotifiesNobody'), 'warn');
    const open = this.edit.get() ?? (isSaved ? null : edit);
    if (open?.message !== message) return;
    // Saving again replaces the newest revision, also after a conflict.
    this.setEdit(isSaved && open === edit ? null : { ...open, message: space.timeline(message.thread).find(message.sequence) ?? message });
  }

  /** Reports whether the draft is a request to the assistant. A member of the same name takes precedence. */
  private passToAssistant(): boolean {
    const { messaging, space } = this;
    const { text, mentions, quote } = this.draft.get();
    const request = findRequest(space, text);
    if (request === null || findRequest(space, mentions.encode(text, listMentionable(messaging.client, space)).text) === null) return false;
    const onDone = (): void => {
      if (this.draft.get().text === text) this.updateDraft({ text: '', quote: undefined });
    };
    const origin = { space, thread: quote ? quote.thread || quote.sequence : this.thread, onDone };
    void runAction(messaging, import('../assistant/assistantdialog').then(({ askAssistant }) => askAssistant(messaging, request, origin)));
    return true;
  }

  private async reportNonMembers(encoded: string): Promise<void> {
    const { messaging: { app, client }, space } = this;
    if (!space.members.isListed) return;
    const members = (space.members.current ?? []).map(({ account }) => ({ account, name: client.directory.get(account)?.name ?? '' }));
    const found = await findMentionedNonMembers(encoded, members, (text) => client.directory.find(text));
    for (const account of await space.members.selectUnlisted(found)) app.notice(m('mentionedNonMember', { name: nameOf(client, account) }), 'warn');
  }

  private async sendDraft(): Promise<boolean> {
    const { messaging, space, thread } = this;
    const { text, mentions, uploads, quote } = this.draft.get();
    this.updateDraft({ text: '', uploads: [], quote: undefined });
    const files = uploads.flatMap(({ attachment }) => attachment ?? []);
    const members = space.members.isPaged ? await fetchMentionable(messaging.client, space, text) : listMentionable(messaging.client, space);
    const typed = mentions.encode(trimMessage(text), members);
    const content = addQuoteFallback({ ...typed, quote }, space.id, shareOrigin());
    const sent = await runAction(messaging, messaging.client.send(space, { ...content, ...(files.length > 0 ? { files } : {}), thread }));
    if (sent) for (const upload of uploads) upload.release();
    if (sent) this.reportNonMembers(typed.text).catch(() => undefined); // the message is on its way
    const next = this.draft.get();
    if (!sent) this.updateDraft({ text: text + next.text, quote: next.quote ?? quote, uploads: [...uploads, ...next.uploads] });
    else if (next.text === '') this.updateDraft({ mentions: new Mentions() });
    return sent;
  }
}
