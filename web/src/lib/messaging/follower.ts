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

  /** Adopts the state, by default a fresh one, and reads the changes that have been missed. */
  refresh(known?: wire.Space): Promise<void> {
    return this.enqueue(async () => {
      const state = known && (known.unreachable || known.version >= this.position.version) ? known : await this.transport.call<wire.Space>('GET', `/spaces/${this.space.id}`);
      if (state.version < this.position.version && !state.unreachable) { // the appliance was restored from a backup, and uses the versions again
        this.position = { version: state.version, sequence: state.sequence };
        this.space.rewind(state);
      }
      await this.space.update(state);
      if (state.version > this.position.version && !state.unreachable) await this.catchUp();
    });
  }

  receive(message: wire.Message): Promise<void> {
    return this.enqueue(async () => {
      if (message.version === this.position.version + 1) await this.apply([message], message.version);
      else if (message.version > this.position.version) await this.catchUp();
    });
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
