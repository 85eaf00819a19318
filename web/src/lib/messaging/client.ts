// The messaging client of one device, shared by the web client and the SDK.

import { random } from '../account/device';
import { Failure, failureOf } from '../api';
import { withinDeliveryTime } from '../delivery';
import { Activity } from './activity';
import type { Backend } from './backend';
import { Directory } from './directory';
import type { Person } from './directory';
import { Exporter } from './export';
import type { ExportProgress } from './export';
import { Follower } from './follower';
import { markResource } from './marks';
import { checkContent, checkTitle } from './message';
import type { Content, Message } from './message';
import { Outbox } from './outbox';
import { Push } from './push';
import { searchMessages } from './search';
import type { SearchQuery, SearchResults } from './search';
import { ServiceChannel } from './servicechannel';
import type { Services } from './services';
import { EventSocket } from './socket';
import { Space } from './space';
import type { SpaceSnapshot } from './space';
import { Statuses } from './statuses';
import { Transport, hasCode, retry, retryDelayMs } from './transport';
import { isSpaceId, maxListedMembers, maxMembers, maxPageSize } from './wire';
import type * as wire from './wire';

/** A message to send. */
export interface Draft extends Content {
  /** The sequence number of the message to reply to. */
  readonly thread?: number;
}

/** A new group space. */
export interface NewGroup {
  /** The title. */
  readonly title: string;
  /** The accounts besides the creator, who becomes the moderator. */
  readonly members: readonly string[];
  /** Lets only moderators change the title and the members. It cannot be changed later. */
  readonly moderated?: boolean;
}

/** The events of a {@link MessagingClient}, with the arguments of their listeners. */
export interface MessagingEvents {
  /** Any state of the client has changed. */
  change: [];
  /** A message is new or has changed. Each is reported as new once, in the order of its space. */
  message: [space: Space, message: Message, isNew: boolean];
  /** The account has left a space or was removed from it. */
  left: [space: Space];
  /** The client was closed, or its session has ended. It does not reconnect. */
  close: [];
}

/** @internal What a client needs to start without the appliance. */
export interface ClientSnapshot {
  readonly spaces: readonly SpaceSnapshot[];
  readonly people: readonly Person[];
  readonly retentionDays: number;
}

type Listeners = { [K in keyof MessagingEvents]: Set<(...args: MessagingEvents[K]) => void> };

const toMembers = (accounts: readonly string[]): wire.Member[] => accounts.map((account) => ({ account, role: 'participant' }));

/** End-to-end encrypted spaces. The client reconnects by itself and then reads what it missed. */
export class MessagingClient {
  /** The signed-in account: its opaque user ID, `@`, and its organization. */
  readonly account: string;
  /** The organization's directory. */
  readonly directory: Directory;
  /** The messages that have not been sent yet. */
  readonly outbox: Outbox;
  /** Typing and presence. */
  readonly activity: Activity;
  /** @internal */
  readonly statuses: Statuses;
  /** Web Push notifications on this device. */
  readonly push: Push;
  /** @internal */
  readonly services: Services;
  /** @internal The retention period of the own organization's spaces; 0 if there is none. */
  retentionDays = 0;
  /** @internal Whether the own organization has turned whiteboards on. */
  hasWhiteboards = false;
  /** @internal Whether the appliance has listed the spaces. */
  isListed = false;
  /** @internal For features of the page that keep their own state. */
  readonly eventListeners = new Set<(event: wire.Event) => void>();
  /** @internal */
  readonly channel: ServiceChannel;
  private readonly socket: EventSocket;
  private readonly followers = new Map<string, Follower>();
  private readonly listeners: Listeners = { change: new Set(), message: new Set(), left: new Set(), close: new Set() };
  private resyncTimer: ReturnType<typeof setTimeout> | undefined;
  private resyncFailures = 0;
  private changePending = false;
  private wasConnected = false;
  private closed = false;
  private closing: Promise<void> | undefined;

  private constructor(backend: Backend) {
    const changed = (): void => this.scheduleChange();
    this.account = backend.account;
    this.services = { backend, transport: new Transport(backend), changed };
    this.channel = new ServiceChannel(this.services);
    this.statuses = new Statuses(this.services);
    this.push = new Push(this.services.transport);
    this.directory = new Directory(this.services);
    // A message may wait for the KMS before any request is made.
    this.outbox = new Outbox(backend.outbox, (entry) => this.services.transport.watchRequest(this.fetchSpace(entry.space).then((space) => space.submit(entry))), changed);
    this.socket = new EventSocket(backend.origin, this.services.transport, {
      connected: () => {
        if (this.wasConnected) this.directory.expire(); // events may have been lost
        this.wasConnected = true;
        this.resync();
      },
      disconnected: () => {
        this.activity.reset();
        changed();
      },
      received: (event) => this.handleEvent(event),
    });
    this.activity = new Activity(this.socket, changed);
  }

  /** @internal Resolves once the spaces are listed. Events report what happens from then on. */
  static async start(backend: Backend): Promise<MessagingClient> {
    const client = new MessagingClient(backend);
    await client.listSpaces();
    await client.outbox.flush();
    client.socket.connect();
    return client;
  }

  /** @internal Starts without waiting for the appliance. `listed` settles with the first attempt to list the spaces. */
  static restore(backend: Backend, { spaces, people, retentionDays }: ClientSnapshot): { client: MessagingClient; listed: Promise<unknown> } {
    const client = new MessagingClient(backend);
    client.retentionDays = retentionDays;
    client.directory.restore(people);
    for (const snapshot of spaces) client.follow(snapshot.state).space.restore(snapshot);
    client.socket.connect();
    return { client, listed: Promise.all([client.listSpaces(), client.outbox.flush()]) };
  }

  /** The account's spaces, the most recently active first. */
  get spaces(): Space[] {
    return [...this.followers.values()].map(({ space }) => ({ space, at: space.updatedAt })).sort((a, b) => b.at - a.at).map(({ space }) => space);
  }

  /** Whether the event socket is connected. */
  get connected(): boolean {
    return this.socket.connected;
  }

  /** Adds a listener, and returns a function that removes it. */
  on<K extends keyof MessagingEvents>(event: K, listener: (...args: MessagingEvents[K]) => void): () => void {
    this.listeners[event].add(listener);
    return () => void this.listeners[event].delete(listener);
  }

  /** Returns one of the account's spaces. */
  getSpace(id: string): Space | undefined {
    return this.followers.get(id)?.space;
  }

  /** @internal Returns the version up to which a space's changes have been reported. */
  getVersion(id: string): number {
    return this.followers.get(id)?.version ?? 0;
  }

  /** Creates a group space. Members beyond the first 1000 are added afterwards; if that fails, the space remains. */
  async createGroup({ title, members: all, moderated = false }: NewGroup): Promise<Space> {
    checkTitle(title);
    if (all.length >= maxMembers) throw new Failure('too_large', `a space has at most ${maxMembers} members`, 0, 'too-many-members');
    const members = all.slice(0, maxListedMembers - 1);
    const { kms, keyring } = this.services.backend;
    const { uri, currentKeyUri = '' } = await retry(() => kms.createResource({ authIds: members, moderated, count: 1 }));
    if (moderated && members.length === 1) await retry(() => markResource(this.services.backend, uri, 'group')); // it looks like a direct space to the KMS
    const sealed = await retry(() => keyring.seal({ purpose: 'title', resource: uri, key: currentKeyUri, sender: this.account }, { text: title }));
    const space = await this.register({ id: uri.slice(-36), kind: 'group', moderated, title: sealed, members: toMembers(members) });
    await space.members.add(...all.slice(members.length));
    return space;
  }

  /** Returns the direct space with an account, and creates it if there is none. */
  async openDirect(account: string): Promise<Space> {
    const known = this.spaces.find((space) => space.info.peer === account);
    if (known) return known;
    const { uri } = await retry(() => this.services.backend.kms.createResource({ authIds: [account], moderated: true, count: 1 }));
    await retry(() => markResource(this.services.backend, uri, 'direct'));
    return this.register({ id: uri.slice(-36), kind: 'direct', members: toMembers([account]) });
  }

  /**
   * Puts a message into the outbox and returns its ID, also while offline. The messages of a space
   * are sent once, in the order of these calls.
   */
  async send(space: Space, { thread = 0, ...content }: Draft): Promise<string> {
    checkContent(content);
    const id = random();
    await this.outbox.add({ id, space: space.id, thread, content, error: '' });
    space.files.noteQueued(content.files);
    return id;
  }

  /** Searches the account's spaces. A new message can be found shortly after it is sent. */
  search(query: SearchQuery): Promise<SearchResults> {
    return searchMessages(this.channel, this.spaces, query);
  }

  /**
   * Returns all the account's spaces and their files, decrypted, as a ZIP archive. It marks content that
   * cannot be decrypted. If the stream fails, the archive is incomplete and cannot be opened.
   */
  export(progress?: (state: ExportProgress) => void): ReadableStream<Uint8Array<ArrayBuffer>> {
    return new Exporter(this.services, this.directory).write(() => this.listSpaces().then(() => this.spaces), progress);
  }

  /** Replaces the connection at once. Call it when the network has changed. */
  reconnect(): void {
    if (this.closed) return;
    this.socket.connect();
    this.activity.reset();
    this.scheduleChange();
  }

  /**
   * Disconnects. The device stays signed in, and the outbox stays stored. A bot or a signed user stores
   * nothing, so its client first sends the outbox for up to 5 seconds, and rejects if a message is lost.
   */
  close(): Promise<void> {
    if (this.closing) return this.closing;
    this.closed = true;
    this.closing = Promise.resolve();
    clearTimeout(this.resyncTimer);
    this.socket.close();
    this.statuses.close();
    const finish = (): void => {
      this.outbox.close();
      this.emit('close');
    };
    if (this.services.backend.storesOutbox === false) {
      // Reading the store includes the messages of calls of `send` that nobody has awaited. It fails
      // once the session has ended.
      this.closing = withinDeliveryTime(this.outbox.flush().catch(() => undefined).then(() => this.outbox.drain())).finally(finish);
      this.closing.catch((e: unknown) => console.warn('Sotto: the client has closed with unsent messages', e)); // a caller need not await it
    } else {
      finish();
    }
    return this.closing;
  }

  /** Disconnects, signs the device out and erases the outbox. */
  async signOut(): Promise<void> {
    await this.close().catch(() => undefined);
    await this.services.backend.agent.signOut();
  }

  private emit<K extends keyof MessagingEvents>(event: K, ...args: MessagingEvents[K]): void {
    if (this.closed && event !== 'close') return;
    for (const listener of [...this.listeners[event]]) {
      try {
        listener(...args);
      } catch (e) {
        (globalThis.reportError ?? console.error)(e); // Node.js has no reportError
      }
    }
  }

  private scheduleChange(): void {
    if (this.changePending) return;
    this.changePending = true;
    queueMicrotask(() => {
      this.changePending = false;
      this.emit('change');
    });
  }

  private async register(request: wire.NewSpace): Promise<Space> {
    const state = await this.services.transport.call<wire.Space>('POST', '/spaces', request);
    const expected = request.kind === 'group' ? state.id === request.id : state.peer === request.members?.[0]?.account;
    if (!expected) throw new Failure('sealed', 'the appliance returned another space');
    const follower = this.follow(state);
    await follower.refresh(state);
    return follower.space;
  }

  /** @internal */
  async fetchSpace(id: string): Promise<Space> {
    const known = this.getSpace(id);
    if (known) return known;
    const state = await this.services.transport.call<wire.Space>('GET', `/spaces/${encodeURIComponent(id)}`);
    const follower = this.follow({ ...state, id });
    await follower.refresh(state);
    return follower.space;
  }

  /** @internal Reads the state of a space again. */
  async reloadSpace(id: string): Promise<void> {
    await this.followers.get(id)?.refresh();
  }

  private follow(state: wire.Space): Follower {
    const known = this.followers.get(state.id);
    if (known) return known;
    if (!isSpaceId(state.id)) throw new Failure('sealed', 'malformed space ID');
    const space = new Space(this.services, state);
    const position = this.isListed ? { version: state.joinedVersion, sequence: state.joinedSequence } : { version: state.version, sequence: state.sequence };
    const follower = new Follower(space, position, this.services.transport, (message, isNew) => {
      if (isNew) this.activity.noteTyping(space.id, message.thread, message.sender, false);
      this.emit('message', space, message, isNew);
    });
    this.followers.set(state.id, follower);
    return follower;
  }

  private drop(id: string): void {
    const space = this.getSpace(id);
    if (!space) return;
    this.followers.delete(id);
    this.emit('left', space);
    this.scheduleChange();
  }

  // Fails only if the list cannot be read: one unreachable KMS must not hide the other spaces.
  private async listSpaces(): Promise<void> {
    const absent = new Set(this.followers.keys());
    const states: wire.Space[] = [];
    for (let more = true; more;) {
      const page = await this.services.transport.call<wire.Spaces>('GET', `/spaces?limit=${maxPageSize}&after=${states.at(-1)?.id ?? ''}`)
        .catch((e: unknown) => { throw hasCode(e, 'not_found') ? new Failure('no_messaging') : e; });
      this.retentionDays = page.retentionDays ?? 0;
      this.hasWhiteboards = page.whiteboards ?? false;
      states.push(...page.spaces);
      more = page.more && page.spaces.length > 0;
    }
    for (const { id } of states) absent.delete(id);
    for (const id of absent) this.drop(id);
    if (states.some((state) => state.unreachable)) this.resyncLater();
    const refreshes = states.map((state) => {
      const follower = this.follow(state);
      const refreshed = this.guard(state.id, this.refreshSpace(follower, state));
      return follower.space.info.host ? undefined : refreshed; // another installation must not delay the own spaces
    });
    this.isListed = true;
    this.scheduleChange();
    await Promise.all(refreshes);
  }

  private async refreshSpace(follower: Follower, state?: wire.Space): Promise<void> {
    await follower.refresh(state);
    if ((follower.space.members.isListed || follower.space.access.isRefused) && !state?.unreachable) await follower.space.members.load(false);
  }

  private resync(): void {
    clearTimeout(this.resyncTimer);
    this.resyncTimer = undefined;
    this.scheduleChange();
    Promise.all([this.listSpaces(), this.outbox.flush()]).then(() => {
      if (this.resyncTimer === undefined) this.resyncFailures = 0;
    }, () => this.resyncLater());
  }

  private resyncLater(): void {
    if (this.closed || !this.socket.connected) return; // a new connection resyncs
    this.resyncTimer ??= setTimeout(() => this.resync(), retryDelayMs(this.resyncFailures++));
  }

  // An event that could not be applied is lost, so the client reads everything again.
  private guard(id: string, work: Promise<unknown>): Promise<unknown> {
    return work.catch((e: unknown) => {
      if (hasCode(e, 'not_found')) this.drop(id);
      else if (failureOf(e).code !== 'forbidden') this.resyncLater(); // forbidden: removed at the KMS, and the appliance follows
    });
  }

  private handleEvent(event: wire.Event): void {
    for (const listener of this.eventListeners) listener(event);
    switch (event.type) {
      case 'resync':
        this.activity.refreshDetails();
        return this.resync();
      case 'person':
        return this.directory.expire(event.account);
      case 'presence':
        return this.activity.notePresence(event.account, event.state, event.activity);
      case 'status':
        return this.statuses.noteStatuses(event.statuses ?? []);
      case 'typing':
        return this.activity.noteTyping(event.space, event.thread ?? 0, event.account, true);
      case 'preview':
        return this.getSpace(event.space)?.files.documents.noteRendered();
      case 'read':
        if (event.account === this.account) return this.getSpace(event.space)?.noteOwnRead(event.sequence);
        return this.getSpace(event.space)?.noteRead(event.account, event.sequence);
      case 'reactions':
        return void this.guard(event.space, this.followers.get(event.space)?.receiveReactions(event.sequence, event.reactions) ?? this.fetchSpace(event.space));
      case 'space':
      case 'message': {
        const follower = this.followers.get(event.space);
        const work = !follower ? this.fetchSpace(event.space) : event.type === 'message' ? follower.receive(event.message) : this.refreshSpace(follower);
        void this.guard(event.space, work);
      }
    }
  }
}
