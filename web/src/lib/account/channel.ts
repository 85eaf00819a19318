// The secure channel to a service of the customer's (docs/reference/kms-protocol.md §3):
// who it is, the handshake, and the sealing of texts. Carries nothing itself.

import { Failure } from '../api';
import { bytes16, concat, equal, integer, malformed, Reader, sha256, utf8 } from './bytes';
import type { Bytes } from './bytes';
import { certified, signedBy } from './certificate';
import { aes256gcm, exportOnly, setupRecipient, setupSender } from './hpke';
import { hasHybrid, hybrid, p256 } from './kem';
import type { Kem, Recipient } from './kem';

const { subtle } = crypto;

/** What is at the other end. Each has labels of its own, so that neither can stand in for the other. */
export type Service = 'kms' | 'identity';

/** First byte of a frame. */
export const kind = { identify: 1, identity: 2, open: 3, accept: 4, data: 5, reset: 6 } as const;
export const reasons = { unknown: 1, identity: 2, version: 3, refused: 4, expired: 5, busy: 6 } as const;

const version = 1;
const maxFrame = 200 << 10;
const maxValidity = 92 * 24 * 3600; // seconds
const sessionLength = 16;
const headerLength = 1 + sessionLength + 8;
const tagLength = 16;

/** Whom the client believes. */
export interface Trust { service: Service; domain: string; roots: readonly Bytes[] }

/** A service whose identity was verified. */
export interface Peer { service: Service; domain: string; hash: Bytes; until: number; keys: ReadonlyMap<number, Bytes>; chain?: readonly Bytes[] }

const label = (service: Service, what: string) => utf8(`sotto ${service} 1 ${what}`);
const zero = integer(0, 1);

/** Checks an identity frame as §3.1 says. Now is in milliseconds, and so is until. */
export async function verifyIdentity(trust: Trust, frame: Bytes, now: number): Promise<Peer> {
  const r = new Reader(frame);
  if (r.integer(1) !== kind.identity) throw malformed();
  const statement = r.bytes16();
  const count = r.integer(1);
  if (count < 1 || count > 5) throw malformed();
  const chain = Array.from({ length: count }, () => r.bytes16());
  const signature = r.bytes16();
  r.end();
  const leaf = await certified(chain, trust.roots, now);
  if (!leaf?.names.includes(trust.domain)) throw new Failure('untrusted', 'certificate not trusted for the domain');
  if (!await signedBy(leaf, concat(label(trust.service, 'identity'), zero, statement), signature)) throw new Failure('untrusted', 'invalid identity signature');
  const s = new Reader(statement);
  if (s.integer(1) !== version) throw malformed();
  const domain = String.fromCharCode(...s.take(s.integer(1) + 1));
  const [from, until] = [s.integer(8), s.integer(8)];
  const keys = new Map<number, Bytes>();
  for (let n = s.integer(1); n > 0; n--) {
    const suite = s.integer(2);
    if (keys.has(suite)) throw malformed();
    keys.set(suite, s.bytes16());
  }
  s.end();
  if (domain !== trust.domain) throw new Failure('untrusted', 'identity is for a different domain');
  if (now < from * 1000 || now >= until * 1000 || until - from > maxValidity) throw new Failure('stale', 'identity out of date');
  return { service: trust.service, domain, hash: await sha256(statement), until: until * 1000, keys, chain };
}

/** The best suite that both have. */
export async function bestSuite(peer: Peer): Promise<{ suite: number; kem: Kem }> {
  if (peer.keys.has(1) && await hasHybrid()) return { suite: 1, kem: hybrid };
  if (peer.keys.has(2)) return { suite: 2, kem: p256 };
  throw new Failure('untrusted', 'no common cipher suite');
}

/** A handshake that has begun: send the frame, finish with the answer. */
export interface Opening { frame: Bytes; finish(answer: Bytes): Promise<Session> }

export async function open(peer: Peer, suite: number, kem: Kem): Promise<Opening> {
  const ephemeral = await kem.generate();
  const header = concat(integer(kind.open, 1), integer(version, 1), integer(suite, 2), peer.hash);
  const { enc, context } = await setupSender(kem, aes256gcm, peer.keys.get(suite)!, concat(label(peer.service, 'open'), zero, header));
  const frame = concat(header, bytes16(enc), bytes16(await context.seal(ephemeral.publicKey)));
  const staticSecret = await context.export(`sotto ${peer.service} 1 static`, 32);
  return { frame, finish: (answer) => finish(peer.service, kem, ephemeral, staticSecret, frame, answer) };
}

/** The client's half of §3.3 and §3.4; overwrites the secret. */
export async function finish(service: Service, kem: Kem, ephemeral: Recipient, staticSecret: Bytes, opening: Bytes, answer: Bytes): Promise<Session> {
  const r = new Reader(answer);
  if (r.integer(1) !== kind.accept) throw malformed();
  const id = r.take(sessionLength);
  const enc = r.bytes16();
  const confirm = r.take(32);
  r.end();
  const info = concat(label(service, 'accept'), zero, await sha256(opening), id);
  const context = await setupRecipient(kem, exportOnly, ephemeral, enc, info);
  const keys = await derive(service, staticSecret, await context.export(`sotto ${service} 1 ephemeral`, 32), opening, answer.slice(0, -32));
  if (!equal(confirm, keys.confirm)) throw new Failure('untrusted', 'key confirmation failed');
  return new Session(service, id, keys.binding, keys.toService, keys.toClient);
}

interface Half { key: CryptoKey; iv: Bytes }

/** The keys of a session, §3.4; overwrites both secrets. */
export async function derive(service: Service, staticSecret: Bytes, ephemeralSecret: Bytes, opening: Bytes, unconfirmed: Bytes) {
  const parts = [opening, unconfirmed].flatMap((p) => [integer(p.length, 4), p]);
  const transcript = await sha256(concat(label(service, 'transcript'), zero, ...parts));
  const ikm = await subtle.importKey('raw', ephemeralSecret, 'HKDF', false, ['deriveBits']);
  const k = async (name: string, length: number) => new Uint8Array(
    await subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt: staticSecret, info: concat(label(service, name), zero, transcript) }, ikm, 8 * length));
  const half = async (name: string): Promise<Half> => {
    const raw = await k(`${name} key`, 32);
    const key = await subtle.importKey('raw', raw, 'AES-GCM', false, ['encrypt', 'decrypt']);
    raw.fill(0);
    return { key, iv: await k(`${name} iv`, 12) };
  };
  const keys = {
    confirm: await k('confirm', 32), binding: await k('binding', 32),
    toService: await half('to kms'), toClient: await half('to client'), // named so for every service
  };
  for (const b of [staticSecret, ephemeralSecret]) b.fill(0);
  return keys;
}

/** The client's side of an open channel. Frames are to be sent in the order of the calls of seal, and read in the order in which they came. */
export class Session {
  readonly id: Bytes;
  /** A value that only the two sides of this session have. */
  readonly binding: Bytes;
  private readonly service: Service;
  private readonly out: Half;
  private readonly in: Half;
  private sent = 0;
  private came = 0;

  constructor(service: Service, id: Bytes, binding: Bytes, out: Half, incoming: Half) {
    this.service = service;
    this.id = id;
    this.binding = binding;
    this.out = out;
    this.in = incoming;
  }

  async seal(text: Bytes): Promise<Bytes> {
    const header = concat(integer(kind.data, 1), this.id, integer(this.sent++, 8));
    if (header.length + text.length + tagLength > maxFrame) throw new Failure('too_large');
    return concat(header, new Uint8Array(await subtle.encrypt(this.parameters(1, this.out, header), this.out.key, text)));
  }

  /** Only the next frame opens. On a line that keeps order anything else means that somebody interferes: end the session. */
  async open(frame: Bytes): Promise<Bytes> {
    const header = frame.slice(0, headerLength);
    const expected = concat(integer(kind.data, 1), this.id, integer(this.came++, 8));
    if (!equal(header, expected)) throw malformed();
    try {
      return new Uint8Array(await subtle.decrypt(this.parameters(2, this.in, header), this.in.key, frame.slice(headerLength)));
    } catch {
      throw malformed();
    }
  }

  private parameters(direction: number, half: Half, header: Bytes): AesGcmParams {
    const iv = half.iv.slice();
    header.slice(-8).forEach((b, i) => { iv[i + 4]! ^= b; });
    return { name: 'AES-GCM', iv, additionalData: concat(label(this.service, 'frame'), zero, integer(direction, 1), header) };
  }
}

/** Text as it is sealed: with spaces, so that its length says little. */
export function pad(text: string): Bytes {
  const bytes = utf8(text);
  const out = new Uint8Array(Math.ceil(bytes.length / 256) * 256).fill(0x20);
  out.set(bytes);
  return out;
}
