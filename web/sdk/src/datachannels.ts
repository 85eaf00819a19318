// Carries encrypted data messages on the data channels of the current session.

import type { Bytes } from '../../src/lib/account/bytes';
import { Failure } from '../../src/lib/api';
import type { SessionHooks } from '../../src/lib/e2ee/session';
import type { Room } from '../../src/lib/meeting/room';
import type { Action, State } from '../../src/lib/meeting/state';
import type { Store } from '../../src/lib/store';
import { awaitsConsent, explainConsent } from './consent';
import { DataCipher, dataLabel, routedInfix } from './datacipher';
import type { Content } from './datacipher';

/** A received data message. */
export interface DataMessage {
  /** The ID of the participant who signed it. */
  readonly from: string;
  /** The local participant's ID, or '' if the message is for everyone. */
  readonly to: string;
  readonly topic: string;
  readonly payload: Uint8Array<ArrayBuffer>;
  /** The payload as UTF-8. */
  readonly text: string;
}

const prefixes = { reliable: 'sotto.reliable.1/', lossy: 'sotto.lossy.1/' };
const maxBufferedBytes = 256 << 10;
const maxBacklogBytes = 16 << 20; // of one received channel
const timeoutMs = 15_000;
const rosterDelayMs = 10_000; // between a change of the roster and that of the keys or channels
const inFlightMs = 30_000; // from sending a message to its last receiver, or to the news of its loss
const pollMs = 20;

/** Resolves after a short time, or when a channel drains: a hidden tab's timers are throttled. */
function pause(channel?: RTCDataChannel): Promise<unknown> {
  return new Promise((resolve) => {
    setTimeout(resolve, pollMs);
    if (channel) channel.onbufferedamountlow = resolve;
  });
}

/** @internal */
export class DataChannels {
  deliver: (message: DataMessage) => void = () => {};
  /** Called when a sender has left and its last message has been delivered. */
  endSender: (sender: string) => void = () => {};
  dropped = 0;
  /** Counts the events that can lose messages in flight. */
  interruptions = 0;
  private readonly store: Store<State, Action>;
  private readonly room: Room;
  private readonly isRequested: boolean;
  private isAllowed = false;
  private sentAt = -Infinity; // of the last reliable message that no flush has confirmed
  private mayHaveLost = false; // since the last flush
  private unsent = 0; // reliable messages that wait for the channel
  private cipher: DataCipher | null = null;
  private readonly channels = new Map<string, RTCDataChannel>(); // by prefix
  private readonly replies = new WeakMap<RTCDataChannel, unknown>(); // the server's last message on each of those
  private readonly queues = new Map<string, Promise<unknown>>(); // by prefix
  private readonly received = new Map<string, RTCDataChannel>(); // the latest reliable channel of each sender

  constructor(store: Store<State, Action>, room: Room, isRequested: boolean) {
    this.store = store;
    this.room = room;
    this.isRequested = isRequested;
  }

  startSession(): SessionHooks['entered'] {
    const cipher = this.cipher = new DataCipher();
    return (epoch, alarm) => cipher.enter(epoch, alarm);
  }

  handleAction(action: Action): void {
    if (action.type === 'joined') {
      this.isAllowed = action.reply.limits.dataBytes > 0;
      this.channels.clear();
      this.received.clear();
      this.interruptions++;
      this.noteLoss();
      this.room.peer?.pc.addEventListener('datachannel', ({ channel }) => this.receive(channel));
    } else if (action.type === 'over') {
      this.cipher = null;
    } else if (action.type === 'event' && action.event.type === 'dataClosed' && this.isRequested) {
      const { reason, label, restarted } = action.event;
      const affectsAll = reason === 'moved' || reason === 'evicted';
      if (affectsAll) this.interruptions++;
      if (affectsAll || label === this.channels.get(prefixes.reliable)?.label) this.noteLoss();
      if (affectsAll && !restarted) queueMicrotask(() => this.room.rejoin(0));
      // Only a new channel reaches a receiver that was too slow.
      for (const channel of this.channels.values()) if (channel.label === label) channel.close();
    }
  }

  send(content: Content, lossy = false): Promise<void> {
    const prefix = lossy ? prefixes.lossy : prefixes.reliable;
    const deadline = performance.now() + timeoutMs;
    const newMemberDeadline = lossy ? 0 : performance.now() + rosterDelayMs;
    if (!lossy) this.unsent++;
    return this.enqueue(prefix, async () => {
      while (!await this.trySend(prefix, content, performance.now() < newMemberDeadline)) {
        if (performance.now() > deadline) throw new Failure('network', 'the data channel was not writable within 15 seconds');
        await pause(this.channels.get(prefix));
      }
    }).finally(() => {
      if (!lossy) this.unsent--;
    });
  }

  /** Reports whether a reliable message may have yet to reach its receivers. */
  hasUndelivered(): boolean {
    return this.unsent > 0 || (this.channels.get(prefixes.reliable)?.bufferedAmount ?? 0) > 0 || performance.now() - this.sentAt < inFlightMs;
  }

  flush(): Promise<void> {
    return this.enqueue(prefixes.reliable, async () => {
      const channel = this.channels.get(prefixes.reliable);
      const { peer } = this.room;
      const outcome = channel && this.sentAt > -Infinity ? await this.requestConfirmation(channel) : 'flushed';
      if (outcome !== 'flushed') this.retireChannel(channel); // so that a late reply cannot confirm later messages
      if (outcome === 'interrupted') this.noteLoss();
      const { mayHaveLost } = this;
      this.mayHaveLost = outcome === 'timeout'; // a retry cannot confirm those messages
      this.sentAt = -Infinity;
      if (channel && (!peer || this.room.peer !== peer)) throw new Failure('session_gone');
      if (mayHaveLost || outcome === 'lost') throw new Failure('interrupted', 'a failover, a lost connection or a slow receiver may have lost queued data');
      if (outcome === 'timeout') throw new Failure('network', 'the server did not take the queued data within 15 seconds');
    });
  }

  /** Asks the server whether the receivers have the messages of the reliable channel. */
  private async requestConfirmation(channel: RTCDataChannel): Promise<'flushed' | 'lost' | 'interrupted' | 'timeout'> {
    const { interruptions, room: { peer } } = this;
    const start = performance.now();
    const isInterrupted = () => !peer || this.room.peer !== peer || this.interruptions !== interruptions || peer.pc.sctp?.state === 'closed';
    const isOpen = () => channel.readyState === 'open';
    const waitUntil = async (isDone: () => boolean) => {
      while (!isDone() && !isInterrupted() && performance.now() - start < timeoutMs) await pause();
    };
    await waitUntil(() => this.replies.has(channel) || !isOpen());
    if (!isOpen() || isInterrupted()) return 'interrupted';
    if (!this.replies.has(channel)) return 'timeout';
    this.replies.set(channel, 'pending');
    channel.send('flush');
    await waitUntil(() => this.replies.get(channel) === 'flushed' || this.replies.get(channel) === 'lost' || !isOpen());
    const reply = this.replies.get(channel);
    if (reply === 'flushed' || reply === 'lost') return reply;
    return isOpen() && !isInterrupted() ? 'timeout' : 'interrupted';
  }

  /** Has the next reliable message open a new channel, even if this one never finishes closing. */
  private retireChannel(channel: RTCDataChannel | undefined): void {
    channel?.close();
    this.channels.delete(prefixes.reliable);
  }

  /** Records an event that loses the messages in flight, if there can be any. */
  private noteLoss(): void {
    this.mayHaveLost ||= performance.now() - this.sentAt < inFlightMs;
  }

  private enqueue(prefix: string, work: () => Promise<void>): Promise<void> {
    const done = Promise.resolve(this.queues.get(prefix)).then(work);
    this.queues.set(prefix, done.catch(() => undefined));
    return done;
  }

  /** Key holders are announced before the epoch that adds them. */
  private hasJoiningRecipient(cipher: DataCipher, epoch: number, to: string): boolean {
    const { people, encryption } = this.store.get();
    const recipients = new Set(to ? [to] : encryption.keyHolders.map(({ participant }) => participant));
    const members = cipher.listMembers(epoch);
    return people.some(({ id, data }) => data && recipients.has(id) && !members.has(id));
  }

  private async trySend(prefix: string, content: Content, awaitsNewMembers: boolean): Promise<boolean> {
    const { screen, me, people, encryption } = this.store.get();
    const { cipher } = this;
    if (!this.isRequested) throw new Failure('bad_request', 'data messages need the join option data: true');
    if (screen !== 'meeting') throw new Failure('session_gone');
    if (!this.isAllowed) throw new Failure('forbidden', 'the token or the server\'s setting media.data does not allow data messages');
    if (people.find(({ id }) => id === me)?.data === 'muted') throw new Failure('forbidden', 'a host has muted your data messages');
    // The server states the policy, so a plaintext mode would let it read and forge the messages.
    if (encryption.policy === 'off') throw new Failure('e2ee_no_key', 'data messages need keys; create the room with the encryption preferred or required, not off');
    if (!cipher) throw new Failure('e2ee_unsupported');
    const channel = this.obtainChannel(prefix);
    if (channel?.readyState !== 'open' || channel.bufferedAmount > maxBufferedBytes) return false;
    const { epoch, key } = await this.room.exportKey(dataLabel).catch(explainConsent); // refused while nothing may be sent to the epoch's members
    key.fill(0);
    if (this.store.get().consent.pending.length > 0) throw new Failure('e2ee_consent', awaitsConsent);
    if (awaitsNewMembers && this.hasJoiningRecipient(cipher, epoch, content.to)) return false;
    const sealed = await cipher.seal(epoch, { label: channel.label, sender: me }, content);
    if (channel.readyState !== 'open') return false;
    channel.send(sealed);
    if (prefix === prefixes.reliable) this.sentAt = performance.now();
    return true;
  }

  private obtainChannel(prefix: string): RTCDataChannel | undefined {
    const pc = this.room.peer?.pc;
    if (pc?.connectionState !== 'connected') return undefined;
    let channel = this.channels.get(prefix);
    if (!channel || channel.readyState === 'closed') {
      channel = pc.createDataChannel(prefix + routedInfix + crypto.randomUUID(), prefix === prefixes.lossy ? { maxRetransmits: 0 } : {});
      channel.bufferedAmountLowThreshold = maxBufferedBytes / 2;
      const opened = channel;
      channel.onmessage = ({ data }: MessageEvent<unknown>) => this.replies.set(opened, data);
      this.channels.set(prefix, channel);
    }
    return channel;
  }

  private async detectDeparture(sender: string, closed: RTCDataChannel): Promise<void> {
    const deadline = performance.now() + rosterDelayMs;
    const isPresent = () => this.store.get().people.some(({ id }) => id === sender);
    while (isPresent() && performance.now() < deadline) await pause();
    if (this.received.get(sender) !== closed) return;
    this.received.delete(sender);
    if (!isPresent()) this.endSender(sender);
  }

  private receive(channel: RTCDataChannel): void {
    const { cipher } = this;
    const { label, protocol: sender } = channel;
    if (!cipher || !Object.values(prefixes).some((prefix) => label.startsWith(prefix))) return;
    let queue = Promise.resolve();
    let backlog = 0;
    const open = async (sealed: Bytes, deadline: number) => {
      while (cipher.isEarly(sealed) && performance.now() < deadline) await pause();
      const content = await cipher.open({ label, sender }, sealed);
      backlog -= sealed.length;
      if (!content) {
        this.dropped++;
      } else if (this.cipher === cipher && ['', this.store.get().me].includes(content.to)) {
        this.deliver({ ...content, from: sender, get text() { return new TextDecoder().decode(content.payload); } });
      }
    };
    if (label.startsWith(prefixes.reliable)) {
      this.received.set(sender, channel);
      channel.onclose = () => void queue.then(() => this.detectDeparture(sender, channel));
    }
    channel.binaryType = 'arraybuffer';
    channel.onmessage = ({ data }: MessageEvent<ArrayBuffer | string>) => {
      if (typeof data === 'string' || backlog > maxBacklogBytes) {
        this.dropped++;
        return;
      }
      backlog += data.byteLength;
      const deadline = performance.now() + timeoutMs;
      queue = queue.then(() => open(new Uint8Array(data), deadline)).catch(reportError);
    };
  }
}
