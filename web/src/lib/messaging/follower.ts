// Keeps one space in step with the appliance, so that each message is reported as new once, in order.

import type { Message } from './message';
import type { Space } from './space';
import type { Transport } from './transport';
import { maxPageSize } from './wire';
import type * as wire from './wire';

/** How far the messages of a space have been reported. */
export interface Position { version: number; sequence: number }

export type Report = (message: Message, isNew: boolean) => void;

/** Its operations run one at a time, in the order of their calls. A failed one reports nothing. */
export class Follower {
  readonly space: Space;
  private readonly transport: Transport;
  private readonly report: Report;
  private position: Position;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(space: Space, position: Position, transport: Transport, report: Report) {
    this.space = space;
    this.position = position;
    this.transport = transport;
    this.report = report;
  }

  get version(): number {
    return this.position.version;
  }

  /** Adopts the state, by default a fresh one, and reads the changes that have been missed. */
  refresh(known?: wire.Space): Promise<void> {
    return this.enqueue(() => this.adoptState(known));
  }

  receive(message: wire.Message): Promise<void> {
    return this.enqueue(async () => {
      if (this.space.offline.isRestored) await this.adoptState();
      else if (message.version === this.position.version + 1) await this.apply([message], message.version);
      else if (message.version > this.position.version) await this.catchUp();
    });
  }

  receiveReactions(sequence: number, change: wire.ReactionEvent): Promise<void> {
    return this.enqueue(async () => {
      if (this.space.offline.isRestored) return this.adoptState();
      if (change.version <= this.position.version) return;
      const messages = change.version === this.position.version + 1 ? await this.space.absorbReactions(sequence, change) : null;
      if (!messages) return this.catchUp();
      this.position = { ...this.position, version: change.version };
      for (const message of messages) this.report(message, false);
    });
  }

  private async adoptState(known?: wire.Space): Promise<void> {
    const state = known && (known.unreachable || known.version >= this.position.version) ? known : await this.transport.call<wire.Space>('GET', `/spaces/${this.space.id}`);
    if (state.unreachable) return this.space.update(state);
    const { version, sequence } = state;
    const { isRestored } = this.space.offline;
    await this.space.reconcile(state);
    const isRewound = version < this.position.version; // the appliance was restored from a backup, and uses the versions again
    if (isRewound || isRestored) this.position = { version, sequence }; // as at any start, earlier messages are not reported
    if (isRewound) this.space.rewind(state);
    await this.space.update(state);
    if (version > this.position.version) await this.catchUp();
  }

  private enqueue(operation: () => Promise<void>): Promise<void> {
    const done = this.queue.then(operation);
    this.queue = done.catch(() => undefined);
    return done;
  }

  // Reads all changes before it reports any: a changed message comes after later, unchanged ones.
  private async catchUp(): Promise<void> {
    const latest = new Map<number, wire.Message>();
    let page: wire.Messages = { messages: [], version: this.position.version, more: true };
    let kept = Infinity;
    while (page.more) {
      page = await this.transport.call('GET', `/spaces/${this.space.id}/changes?limit=${maxPageSize}&after=${page.version}`);
      for (const message of page.messages) latest.set(message.sequence, message);
      if (page.reusedFrom) kept = Math.min(kept, page.reusedFrom - 1);
    }
    if (kept < Infinity) { // a site promotion may have lost messages, edits and keys
      this.space.rewind(await this.transport.call<wire.Space>('GET', `/spaces/${this.space.id}`));
      this.position = { ...this.position, sequence: Math.min(this.position.sequence, kept) };
    }
    await this.apply([...latest.values()].sort((a, b) => a.sequence - b.sequence), page.version);
  }

  private async apply(stored: readonly wire.Message[], version: number): Promise<void> {
    const messages = await this.space.absorb(stored);
    const reported = this.position.sequence;
    this.position = { version, sequence: Math.max(reported, messages.at(-1)?.sequence ?? 0) };
    for (const message of messages) this.report(message, message.sequence > reported);
  }
}
