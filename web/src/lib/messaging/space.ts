// One conversation: its state for the signed-in account, and the operations on its messages.

import type { Access } from './access';
import { listUploads } from './attachment';
import { Fallback, selectMessage, selectPage } from './fallback';
import type { RecentHistory } from './fallback';
import { Files } from './files';
import { Members } from './members';
import type { Member } from './members';
import { checkContent, checkTitle, decryptMessage, reactionsContext } from './message';
import type { Content, Message } from './message';
import type { OutboxEntry } from './outboxstore';
import { removeQuoteFallback } from './quote';
import { FurtherReactions } from './reactions';
import { Reads } from './reads';
import type { Services } from './services';
import { Timeline } from './timeline';
import type { Page } from './timeline';
import { retry } from './transport';
import { domainOf, includesAccount, maxPageSize, resourceOf } from './wire';
import type * as wire from './wire';
import { Writer } from './writer';

/** The state of a space for the signed-in account. */
export interface SpaceInfo {
  /** The title of a group. It may be empty. */
  readonly title: string;
  /** Whether the group has a title that cannot be decrypted. */
  readonly titleUnreadable: boolean;
  /** The other account of a direct space; empty in a group. */
  readonly peer: string;
  /** Whether only moderators change the title and the members. */
  readonly moderated: boolean;
  /** Whether the signed-in account is a moderator of the group. */
  readonly moderator: boolean;
  /** Whether a member belongs to another organization. */
  readonly external: boolean;
  /** The domain of the other organization that hosts the space and holds its keys; empty for the own. */
  readonly host: string;
  /** Whether that organization's installation does not respond. */
  readonly unreachable: boolean;
  /** Whether an administrator has made the space read-only. */
  readonly archived?: boolean;
  /** Whether the other account of a direct space is disabled or deleted, so that nothing can be sent. */
  readonly peerGone?: boolean;
  /** The number of members. */
  readonly members: number;
  /** The sequence number of the last message. */
  readonly sequence: number;
  /** The sequence number up to which messages have expired. Discard your copies of them. */
  readonly expired: number;
  /** The sequence number up to which the account has read. */
  readonly read: number;
  /** The number of unread messages, replies and notices. */
  readonly unread: number;
  /** Whether an unread message mentions the account. */
  readonly mentioned: boolean;
  /** The messages that cause a notification. */
  readonly notify: wire.Notify;
  /** The time of the last message. */
  readonly updated: Date;
}

/** Selects messages. By default, the latest 50 that are not replies. */
export interface PageRequest {
  /** Selects the replies to this sequence number. */
  thread?: number;
  /** Selects the last messages before this sequence number. */
  before?: number;
  /** Selects the first messages after this sequence number. */
  after?: number;
  /** At most 200. */
  limit?: number;
}

/** @internal What the offline cache keeps of a space, apart from its messages. */
export interface SpaceSnapshot {
  readonly state: wire.Space;
  readonly title: { data: string; text: string | null };
  readonly access: Access['current'];
  readonly members?: readonly Member[] | null;
}

/** A direct or group conversation. */
export class Space {
  /** @internal The name in the latest decrypted message of each webhook. */
  readonly webhooks = new Map<string, { name: string; mail?: boolean; sequence: number }>();
  /** The ID of the space. */
  readonly id: string;
  /** The URI of the space's KMS resource. */
  readonly resource: string;
  /** Lists and changes the members. */
  readonly members: Members;
  /** Uploads and downloads files. */
  readonly files: Files;
  /** @internal The read state per thread. */
  readonly reads: Reads;
  /** @internal */
  readonly reactions: FurtherReactions;
  /** @internal */
  readonly offline: Fallback;
  /** @internal */
  readonly writer: Writer;
  private readonly services: Services;
  private readonly path: string;
  private readonly peer: string;
  private readonly domain: string;
  private readonly timelines = new Map<number, Timeline>();
  private state: wire.Space;
  /** `data` is the ciphertext that `text` came from; a null text is unreadable. */
  private title: { data: string; text: string | null } = { data: '', text: '' };
  private updated = { text: '', at: 0 };

  /** @internal */
  constructor(services: Services, state: wire.Space) {
    this.services = services;
    this.state = state;
    this.id = state.id;
    this.peer = state.peer ?? '';
    this.domain = state.domain;
    this.resource = resourceOf(state);
    this.path = `/spaces/${state.id}`;
    this.reads = new Reads(services, state);
    this.reactions = new FurtherReactions(services, this.path, this.resource);
    this.offline = new Fallback(state.id, services.backend.cache);
    this.writer = new Writer(services, state, () => this.members.settleDepartures());
    this.members = new Members(services, state, this.writer, () => this.state);
    this.files = new Files(services, state, this.writer);
  }

  /** The current state. */
  get info(): SpaceInfo {
    const { peer, title: { text }, state: { moderated, role, external, members, sequence, expired, read, mentioned, notify } } = this;
    const host = this.domain === domainOf(this.services.backend.account) ? '' : this.domain;
    return {
      host, unreachable: this.state.unreachable === true, title: text ?? '', titleUnreadable: text === null, peer, moderated, moderator: role === 'moderator' && !peer, members,
      external: external || host !== '' || this.members.hasExternal, archived: this.state.archived === true, peerGone: this.state.peerGone === true,
      sequence, expired, read, unread: Math.max(0, sequence - read), mentioned: mentioned > read, notify, updated: new Date(this.updatedAt),
    };
  }

  /** Returns the timeline of a thread, or of the messages that are not replies. Call its `loadOlder`. */
  timeline(thread = 0): Timeline {
    const timeline = this.timelines.get(thread) ?? new Timeline((before) => this.history({ thread, before }), this.services.changed);
    this.timelines.set(thread, timeline);
    return timeline;
  }

  /** Reads one page of messages. */
  async history({ thread = 0, before = 0, after = 0, limit = 50 }: PageRequest = {}): Promise<Page> {
    return this.loadPage(() => this.services.transport.call('GET', `${this.path}/messages?thread=${thread}&before=${before}&after=${after}&limit=${limit}`),
      (recent) => selectPage(recent, { thread, before, after, limit }));
  }

  /** Reads one message. */
  async fetchMessage(sequence: number): Promise<Message> {
    const request = async () => ({ messages: [await this.services.transport.call<wire.Message>('GET', `${this.path}/messages/${sequence}`)], more: false });
    return (await this.loadPage(request, (recent) => selectMessage(recent, sequence))).messages[0]!;
  }

  /** Replaces the content of an own message, except its files. Fails with `conflict` if it was edited since it was read. */
  async edit(message: Message, edited: Content): Promise<Message> {
    const content = { ...edited, files: message.content?.files ?? [] };
    checkContent(content);
    const revision = message.revision + 1;
    return this.absorbOne(await retry(this.writer.prepare({ purpose: 'message', message: message.id, thread: message.thread, revision }, content,
      (sealed, epoch) => this.services.transport.attempt('PUT', `${this.path}/messages/${message.sequence}`, { epoch, revision, content: sealed, mentions: content.mentions }))));
  }

  /** Deletes an own message or, for a moderator, any message. */
  async delete(message: Message): Promise<Message> {
    return this.absorbOne(await this.services.transport.call('DELETE', `${this.path}/messages/${message.sequence}`));
  }

  /** Replaces the account's reactions to a message. Without emoji it removes them. */
  async react(message: Message, ...emoji: string[]): Promise<Message> {
    const submit = (content?: wire.Sealed, epoch = 0): Promise<wire.Message> =>
      this.services.transport.attempt('PUT', `${this.path}/messages/${message.sequence}/reactions`, { epoch, content });
    return this.absorbOne(await retry(emoji.length === 0 ? submit : this.writer.prepare(reactionsContext(message), { emoji }, submit)));
  }

  /** Replaces the title of a group. */
  async setTitle(text: string): Promise<void> {
    checkTitle(text);
    return retry(this.writer.prepare({ purpose: 'title' }, { text }, (content, epoch) => this.services.transport.attempt('PUT', `${this.path}/title`, { epoch, content })));
  }

  /** Records that the account has read up to a sequence number. */
  async markRead(sequence = this.state.sequence): Promise<void> {
    if (sequence <= this.state.read) return;
    await this.services.transport.call('PATCH', `${this.path}/settings`, { read: sequence });
    this.noteRead(this.services.backend.account, sequence);
  }

  /** Selects the messages that cause a notification. */
  async setNotify(notify: wire.Notify): Promise<void> {
    await this.services.transport.call('PATCH', `${this.path}/settings`, { notify });
    this.state = { ...this.state, notify };
    this.services.changed();
  }

  /** @internal */
  get access(): Access {
    return this.writer.access;
  }

  /** @internal It is parsed once, because every change sorts all spaces by it. */
  get updatedAt(): number {
    const text = this.state.updated;
    if (text !== this.updated.text) this.updated = { text, at: Date.parse(text) };
    return this.updated.at;
  }

  /** @internal */
  get favorite(): boolean {
    return this.state.favorite === true;
  }

  /** @internal Whether the account has hidden the space, and no message has arrived since. */
  get hidden(): boolean {
    return this.state.sequence < (this.state.hiddenUntil ?? 0);
  }

  /** @internal A state that an earlier release stored has none. */
  get retention(): wire.Retention | undefined {
    return this.state.retention;
  }

  /** @internal The sequence numbers of the pinned messages, the latest pin first. */
  get pinned(): readonly number[] {
    return this.state.pinned ?? [];
  }

  /** @internal The state follows with the appliance's event. */
  setFavorite(favorite: boolean): Promise<void> {
    return this.services.transport.call(favorite ? 'PUT' : 'DELETE', `${this.path}/settings/favorite`);
  }

  /** @internal The state follows with the appliance's event. */
  setHidden(hidden: boolean): Promise<void> {
    return this.services.transport.call(hidden ? 'PUT' : 'DELETE', `${this.path}/settings/hidden`);
  }

  /** @internal The state follows with the appliance's event. */
  setPinned(sequence: number, pinned: boolean): Promise<void> {
    return this.services.transport.call(pinned ? 'PUT' : 'DELETE', `${this.path}/messages/${sequence}/pin`);
  }

  /** @internal Returns the messages of all timelines. */
  listLoaded(): Message[] {
    return [...this.timelines.values()].flatMap((timeline) => timeline.listKnown());
  }

  /** @internal Makes one attempt to send an entry of the outbox. */
  async submit({ id, thread, content }: OutboxEntry): Promise<Message> {
    return this.absorbOne(await this.writer.prepare<wire.Message>({ purpose: 'message', message: id, thread }, content,
      (sealed, epoch) => this.services.transport.attempt('POST', `${this.path}/messages`, { id, epoch, thread, content: sealed, mentions: content.mentions, files: listUploads(content.files) }))());
  }

  /** @internal Adopts a state from the appliance, and fails if the KMS cannot be asked for the title's key. */
  async update(state: wire.Space): Promise<void> {
    const before = this.state;
    if (state.unreachable) { // a stored state, which may be older than this one
      this.state = { ...before, unreachable: true };
      return this.services.changed();
    }
    this.writer.markDirect().catch(() => undefined); // repeated at the next update, and before a write
    if (state.epoch < before.epoch) return; // overtaken by a later response
    this.state = {
      ...state, sequence: Math.max(state.sequence, before.sequence), read: Math.max(state.read, before.read), mentioned: Math.max(state.mentioned, before.mentioned),
    };
    this.reads.noteState(state);
    if (state.epoch !== before.epoch) this.writer.forgetKey();
    if (state.expired > before.expired) this.discardExpired(state.expired);
    const { title } = state;
    if (!title) this.title = { data: '', text: '' };
    else if (title.content.data !== this.title.data) {
      const text = (await this.services.backend.keyring.open({ purpose: 'title', resource: this.resource, sender: title.sender }, title.content))?.['text'];
      this.title = { data: title.content.data, text: typeof text === 'string' ? text : null };
    }
    this.services.changed();
  }

  /** @internal `version` is the last one that the client has applied. */
  takeSnapshot(version: number): SpaceSnapshot {
    const state = { ...this.state, version, external: this.info.external, unread: this.state.unread && this.reads.snapshot };
    return { state, title: this.title, access: this.access.current };
  }

  /** @internal */
  restore({ title, access, members = null }: SpaceSnapshot): void {
    this.title = title.text === null ? { data: '', text: null } : title; // the key may be available now
    this.access.current = access;
    this.members.restored = members;
    this.offline.isRestored = true;
  }

  /** @internal Checks all that came from the offline cache against the appliance. */
  async reconcile(state: wire.Space): Promise<void> {
    const { offline, state: before } = this;
    const verified = await offline.verify((sequence) => this.fetchAfter(sequence));
    const skipsChanges = offline.isRestored && state.version !== before.version;
    if (state.epoch !== before.epoch) this.members.restored = null;
    if (offline.isRestored) {
      const position = this.reads.getPosition(0);
      this.state = state;
      this.reads.noteState(state);
      offline.isRestored = false;
      if (state.sequence > before.sequence || position !== this.reads.getPosition(0)) offline.generation++; // a view opens at the first unread message
    }
    if (!verified || (skipsChanges && offline.hasFetched)) this.rewind(state);
    else this.mergeMessages(verified);
    this.services.changed();
  }

  /** @internal Reads messages and replies, without adding them to a timeline. */
  async fetchAfter(sequence: number): Promise<Page> {
    const page = await this.services.transport.call<wire.Messages>('GET', `${this.path}/history?limit=${maxPageSize}&after=${sequence}`);
    return { messages: await this.decryptMessages(page.messages), more: page.more };
  }

  /** @internal Discards all that is known beyond an earlier state. */
  rewind(state: wire.Space): void {
    this.state = state;
    if (this.title.text === null) this.title = { data: '', text: null }; // the key may be available now
    this.writer.forgetKey();
    this.reads.rewind(state);
    this.members.changes.discardCopy();
    this.reactions.discard();
    this.offline.generation++;
    for (const timeline of this.timelines.values()) timeline.reload();
  }

  /** @internal */
  async decryptMessages(stored: readonly wire.Message[]): Promise<Message[]> {
    const { keyring, showsQuotes, defersReactions } = this.services.backend;
    const messages = await Promise.all(stored.map((m) => retry(() => decryptMessage(keyring, this.resource, m))));
    for (const { sender, webhook, sequence } of messages) {
      if (webhook && sequence > (this.webhooks.get(sender)?.sequence ?? 0)) this.webhooks.set(sender, { ...webhook, sequence });
    }
    const shown = messages.map((m) => (showsQuotes && m.content?.quote ? { ...m, content: removeQuoteFallback(m.content, this.id) } : m));
    for (const { sequence, deleted } of messages) if (deleted) this.reactions.discard(sequence, sequence);
    const completed = defersReactions ? shown : await Promise.all(shown.map((m) => this.reactions.complete(m)));
    return this.members.changes.attributeNotices(completed, this.members.isLarge);
  }

  /** @internal Decrypts messages, and merges them into the timelines and the unread state. */
  async absorb(stored: readonly wire.Message[]): Promise<Message[]> {
    const { account } = this.services.backend;
    const messages = await this.decryptMessages(stored);
    for (const message of messages) {
      const { sequence, kind, accounts, created } = message;
      this.timelines.get(message.thread)?.merge(message);
      if (sequence > this.state.sequence) this.state = { ...this.state, sequence, updated: created.toJSON() };
      if (kind === 'text' && includesAccount(accounts, account)) this.state = { ...this.state, mentioned: Math.max(this.state.mentioned, sequence) };
    }
    for (const message of stored) this.reads.noteMessage(message);
    for (const { sender, sequence } of stored) this.noteRead(sender, sequence);
    return messages;
  }

  /** @internal Returns the messages to report for a change of further reactions, or null if they must be fetched. */
  async absorbReactions(sequence: number, change: wire.ReactionEvent): Promise<Message[] | null> {
    const applied = this.reactions.apply(sequence, change);
    if (this.services.backend.defersReactions) {
      applied.catch(() => undefined); // the next load repeats it
      this.services.changed(); // the offline cache follows the version
      return [];
    }
    const message = await applied;
    if (!message) return null;
    this.mergeMessages([message]);
    this.services.changed();
    return [message];
  }

  /** @internal */
  noteRead(account: string, sequence: number): void {
    this.advanceRead(account, sequence);
    this.services.changed();
  }

  /** @internal The page already shows a mark that it has made itself. */
  noteOwnRead(sequence: number): void {
    this.advanceRead(this.services.backend.account, sequence);
    if (this.reads.noteEvent()) this.services.changed();
  }

  private advanceRead(account: string, sequence: number): void {
    this.members.noteRead(account, sequence);
    if (account === this.services.backend.account && sequence > this.state.read) this.state = { ...this.state, read: sequence };
  }

  /** The first message of a thread with later replies still exists, as a deleted message. */
  private discardExpired(through: number): void {
    this.reactions.discard(0, through);
    const roots = [...this.timelines.values()].flatMap((timeline) => timeline.expire(through));
    for (const { sequence } of roots) this.fetchMessage(sequence).catch(() => undefined); // not found if the whole thread has expired
  }

  private async loadPage(request: () => Promise<Pick<wire.Messages, 'messages' | 'more'>>, select: (recent: RecentHistory) => Page | undefined): Promise<Page> {
    const page = await this.offline.load(async () => {
      const { messages, more } = await request();
      return { messages: await this.absorb(messages), more };
    }, select);
    this.mergeMessages(page.messages);
    return page;
  }

  private mergeMessages(messages: readonly Message[]): void {
    for (const message of messages) this.timelines.get(message.thread)?.merge(message);
  }

  private async absorbOne(stored: wire.Message): Promise<Message> {
    return (await this.absorb([stored]))[0]!;
  }
}
