// A signaling session without end-to-end encryption, because the browser does not support it.
// No frame worker can drop its media, so its senders get no track until the user agrees.

import { Failure } from '../api';
import type { Fields, RequestType, Signaling } from '../meeting/signaling';
import { trace } from '../trace';
import type { HistoryOK, ReplyTo, ServerEvent, Source } from '../wire';
import type { ObjectCipher } from './chatkeys';
import type { SendConsent } from './sendconsent';

const sources: readonly Source[] = ['microphone', 'camera', 'screen', 'screen-audio'];

// A message that kept the field would pass for an encrypted one after a rejoin with encryption.
function withoutSealed<T extends { sealed?: string | undefined }>(message: T): T {
  const copy = { ...message };
  delete copy.sealed;
  return copy;
}

export class PlainSession {
  readonly cipher: ObjectCipher = {
    sealObject: () => (this.maySend ? Promise.resolve('') : Promise.reject(new Failure('e2ee_consent'))),
    openObject: async () => null,
    acceptsPlaintext: async () => true,
  };
  private readonly consent: SendConsent;
  private readonly send: Signaling['request'];

  constructor(consent: SendConsent, send: Signaling['request']) {
    this.consent = consent;
    this.send = send;
  }

  /** Reports whether senders may have tracks. */
  get maySend(): boolean {
    return this.consent.allowsPlaintext;
  }

  /** Asks for consent. `updateTrack` is called for every source when `maySend` changes. */
  start(updateTrack: (source: Source) => Promise<void>): void {
    let sending = this.maySend;
    this.consent.onChange(() => {
      if (sending === this.maySend) return;
      sending = this.maySend;
      for (const source of sources) updateTrack(source).catch((e: unknown) => trace(source, String(e)));
    });
    this.consent.requirePlaintext(['client']);
    this.consent.require('uncertified', []); // the connectors of an earlier session
  }

  /** Sends any request; one with text only with consent. */
  async request<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]> {
    if (['chat', 'chat.edit', 'caption', 'poll.create', 'poll.vote', 'whiteboard.write'].includes(type) && !this.maySend) throw new Failure('e2ee_consent');
    const reply = await this.send(type, fields);
    return type === 'history' ? { ...reply, lines: (reply as HistoryOK).lines.map(withoutSealed) } : reply;
  }

  receive(e: ServerEvent, deliver: (e: ServerEvent) => void): void {
    deliver(e.type === 'chat' || e.type === 'chatEdited' || e.type === 'caption' ? withoutSealed(e) : e);
  }
}
