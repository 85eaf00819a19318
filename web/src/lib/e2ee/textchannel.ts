// Sits between a signaling session and its user, and makes encrypted chat and captions look like
// plain ones. Requests and events keep their order, and an event precedes the reply to its request.

import { Failure } from '../api';
import type { Fields, RequestType, Signaling } from '../meeting/signaling';
import type { State } from '../meeting/state';
import { trace } from '../trace';
import type { ClientRequest, HistoryOK, ReplyTo, ServerEvent } from '../wire';
import type { Messages } from './messages';

export class TextChannel {
  readonly messages: Messages;
  private readonly send: Signaling['request'];
  private readonly state: () => State;
  private inbox: Promise<unknown> = Promise.resolve();
  private outbox: Promise<unknown> = Promise.resolve();

  constructor(messages: Messages, send: Signaling['request'], state: () => State) {
    this.messages = messages;
    this.send = send;
    this.state = state;
  }

  /** Sends any request, encrypting the text of those that have one. */
  async request<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]> {
    if (type === 'history') return await this.openHistory(await this.send('history', {})) as ReplyTo[T];
    if ((type === 'poll.create' || type === 'poll.vote') && 'text' in fields && fields.text) await this.messages.requireFallback();
    if (type === 'whiteboard.write' && (fields as unknown as Fields<'whiteboard.write'>).entries.some((entry) => entry.text)) await this.messages.requireFallback();
    if (type !== 'chat' && type !== 'chat.edit' && type !== 'caption' && type !== 'chat.delete') return this.send(type, fields);
    // Wrapped, so that the next request waits for the encryption but not for the reply.
    const sent = this.outbox.then(async () => ({ reply: this.send(type, { ...fields, ...await this.seal({ ...fields, type } as unknown as ClientRequest) }) }));
    this.outbox = sent.catch(() => undefined);
    const reply = await (await sent).reply;
    await this.inbox;
    return reply;
  }

  /** Passes an event to `deliver`: chat and captions once they are decrypted, others at once. */
  receive(e: ServerEvent, deliver: (e: ServerEvent) => void): void {
    if (e.type !== 'chat' && e.type !== 'chatEdited' && e.type !== 'chatDeleted' && e.type !== 'caption') return deliver(e);
    const { breakout } = this.state();
    this.inbox = this.inbox.then(async () => {
      const opened = await this.open(e);
      if (opened && this.state().breakout === breakout) deliver(opened);
    }).catch((error: unknown) => trace('message dropped', String(error)));
  }

  private async seal(request: ClientRequest): Promise<object> {
    const { me, people, chat } = this.state();
    switch (request.type) {
      case 'chat':
        return this.messages.sealChat(request.text, { from: me, name: people.find((p) => p.id === me)?.name ?? '' });
      case 'chat.edit': {
        const original = chat.find((line) => line.id === request.line);
        if (!original) throw new Failure('not_found');
        return this.messages.sealChat(request.text, { from: original.from, name: original.name, line: original.id });
      }
      case 'caption':
        return this.messages.sealCaption(request, me);
      default:
        return {};
    }
  }

  private async open(e: ServerEvent): Promise<ServerEvent | null> {
    switch (e.type) {
      case 'chat': return this.messages.openChat(e, true);
      case 'chatEdited': return this.messages.openEdit(e, this.state().chat.find((line) => line.id === e.id));
      case 'caption': return this.messages.openCaption(e);
      default: return e;
    }
  }

  // A message that was edited or deleted while the history waited for keys is read again.
  private async openHistory(history: HistoryOK, retry = true): Promise<HistoryOK> {
    const { inbox } = this;
    const lines = await Promise.all(history.lines.map((line) => this.messages.openChat(line, false)));
    if (retry && inbox !== this.inbox) return this.openHistory(await this.send('history', {}), false);
    return { ...history, lines: lines.filter((line) => line !== null) };
  }
}
