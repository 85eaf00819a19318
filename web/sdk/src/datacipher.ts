// Signs and encrypts the data messages of one session (docs/reference/e2ee-protocol.md#data-messages).

import { Reader, bytes16, concat, integer, sha256, utf8 } from '../../src/lib/account/bytes';
import type { Bytes } from '../../src/lib/account/bytes';
import { Failure } from '../../src/lib/api';
import type { Epoch } from '../../src/lib/e2ee/membership';
import type { Alarm } from '../../src/lib/e2ee/status';
import { verifyEd25519 } from '../../src/lib/ed25519';

export const dataLabel = 'sotto data 1';
/** Follows the prefix of a channel's label, and tells the server that the nonces name the recipients. */
export const routedInfix = 'routed/';
export const maxTopicBytes = 128;
export const maxPayloadBytes = 60_000;
const keyLifetimeMs = 30_000; // after the next epoch has begun
const nonceBytes = 12;
const signatureBytes = 64;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export interface Content { topic: string; to: string; payload: Bytes }

/** Identifies the data channel that carries a message. */
export interface ChannelId { label: string; sender: string }

interface DataEpoch extends Epoch {
  readonly key: CryptoKey;
  readonly received: Map<string, number>; // the highest sequence number of each channel
  alarm(alarm: Alarm): void;
}

const findLeaf = ({ mls, members }: Epoch, participant: string) => mls.leaves.find(({ index }) => members.get(index)?.participant === participant);

function encodeSigned({ mls }: Epoch, { label, sender }: ChannelId, content: Bytes): Bytes {
  return concat(utf8(dataLabel), mls.authenticator, bytes16(utf8(label)), bytes16(utf8(sender)), content);
}

/** Returns the start of the nonce, by which the server selects the receiver. */
async function deriveRoute(to: string): Promise<Bytes> {
  const route = to ? (await sha256(utf8(to))).slice(0, 4) : new Uint8Array(4);
  if (to) route[0]! |= 0x80;
  return route;
}

async function decryptContent(epoch: DataEpoch, channel: ChannelId, sealed: Reader): Promise<Content & { sequence: number }> {
  const iv = sealed.take(nonceBytes);
  const plaintext = new Uint8Array(await crypto.subtle.decrypt({ name: 'AES-GCM', iv }, epoch.key, sealed.take(sealed.left)));
  const [signature, content] = [plaintext.subarray(0, signatureBytes), plaintext.subarray(signatureBytes)];
  const key = new Uint8Array(findLeaf(epoch, channel.sender)?.signatureKey ?? []);
  if (!await verifyEd25519(key, encodeSigned(epoch, channel, content), signature)) throw new Error('invalid signature');
  const reader = new Reader(content);
  const [sequence, topic, to] = [reader.integer(6), reader.bytes16(), reader.bytes16()];
  if (topic.length > maxTopicBytes || reader.left > maxPayloadBytes) throw new Error('too large');
  // Otherwise the sender could give one member what passes for a message to all.
  const isRouted = channel.label.startsWith(routedInfix, channel.label.indexOf('/') + 1);
  if (isRouted && (await deriveRoute(decoder.decode(to))).some((byte, i) => byte !== iv[i])) throw new Error('wrong route');
  return { sequence, topic: decoder.decode(topic), to: decoder.decode(to), payload: reader.take(reader.left) };
}

export class DataCipher {
  private readonly epochs = new Map<number, DataEpoch>();
  private newest = 0;
  private sequence = 0;

  async enter(epoch: Epoch, alarm: (alarm: Alarm) => void): Promise<void> {
    const secret = await epoch.mls.exportSecret('sotto application 1', utf8(dataLabel), 32);
    const key = await crypto.subtle.importKey('raw', secret, 'AES-GCM', false, ['encrypt', 'decrypt']);
    secret.fill(0);
    const previous = this.newest;
    setTimeout(() => this.epochs.delete(previous), keyLifetimeMs);
    this.epochs.set(epoch.number, { ...epoch, key, alarm, received: new Map() });
    this.newest = epoch.number;
  }

  /** Returns the participant IDs of an epoch's members. */
  listMembers(number: number): Set<string> {
    return new Set(Array.from(this.epochs.get(number)?.members.values() ?? [], ({ participant }) => participant));
  }

  /** Reports whether a message has overtaken the commit of its epoch. */
  isEarly(sealed: Bytes): boolean {
    return sealed.length >= 4 && new Reader(sealed).integer(4) > this.newest;
  }

  /** The caller sends a channel's messages in the order of its calls. */
  async seal(number: number, channel: ChannelId, { topic, to, payload }: Content): Promise<Bytes> {
    const epoch = this.epochs.get(number);
    if (!epoch) throw new Failure('e2ee_no_key');
    if (to && !findLeaf(epoch, to)) throw new Failure('not_found', 'the recipient does not have the meeting\'s keys');
    const sequence = integer(++this.sequence, 6);
    const content = concat(sequence, bytes16(utf8(topic)), bytes16(utf8(to)), payload);
    const signature = await epoch.mls.sign(encodeSigned(epoch, channel, content));
    const iv = concat(await deriveRoute(to), integer(epoch.mls.ownLeaf, 2), sequence); // unique in the epoch
    return concat(integer(number, 4), iv, new Uint8Array(await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, epoch.key, concat(signature, content))));
  }

  /** Resolves to null without the key, and with an alarm for a forged or replayed message. */
  async open(channel: ChannelId, sealed: Bytes): Promise<Content | null> {
    const reader = new Reader(sealed);
    const epoch = reader.left >= 4 && this.epochs.get(reader.integer(4));
    if (!epoch) return null;
    const id = `${channel.sender}/${channel.label}`;
    const opened = await decryptContent(epoch, channel, reader).catch(() => null);
    if (!opened || opened.sequence <= (epoch.received.get(id) ?? 0)) {
      epoch.alarm({ kind: opened ? 'replayed' : 'message', name: epoch.members.get(findLeaf(epoch, channel.sender)?.index ?? -1)?.name ?? '' });
      return null;
    }
    const { sequence, ...content } = opened;
    epoch.received.set(id, sequence);
    return content;
  }
}
