// The epochs of a meeting, and the keys, counters and replay windows of their KIDs.

import type { Source } from '../../wire';
import { NO_LEAF } from '../frames';
import type { EpochKeys, Origin, SendMode } from '../frames';
import type { Bytes } from './bytes';
import { FrameKey, importBaseKey } from './cipher';
import { ReplayWindow } from './replay';

/** The sources in the order of their numbers in the KID. */
const SOURCES: readonly Source[] = ['microphone', 'camera', 'screen', 'screen-audio'];
const MAX_LEAF = 0xfff;
export const EPOCH_RETENTION_MS = 10_000;
/** How long a viewer holds frames back for a key that is on its way, and how many epochs ahead it may be. */
const KEY_WAIT_MS = 2000;
const MAX_EPOCHS_AHEAD = 8;

export function isVideoKID(kid: number): boolean {
  const source = SOURCES[Math.floor(kid / 2 ** 20)];
  return source === 'camera' || source === 'screen';
}

/** The state of one KID. */
export interface KeyContext {
  readonly origin: Origin;
  readonly key: Promise<FrameKey>;
  readonly window: ReplayWindow;
}

interface Epoch extends Omit<EpochKeys, 'baseKey'> {
  readonly baseKey: Promise<CryptoKey>;
  readonly contexts: Map<number, KeyContext>;
}

export class KeyRing {
  sendMode: SendMode = 'nothing';
  acceptsPlaintext = false;
  private readonly epochs = new Map<number, Epoch>(); // by epoch mod 256
  private readonly counters = new Map<number, number>(); // by KID; they outlive epochs, so none restarts
  private latest = -1;
  private nextEpoch: { readonly added: Promise<void>; notify(): void } | null = null;

  /** Zeroizes the base key. Ignores an epoch that is not the newest, which keeps its replay windows. */
  addEpoch({ epoch, baseKey, ownLeaf, senders }: EpochKeys & { readonly baseKey: Bytes }): void {
    if (epoch <= this.latest) {
      baseKey.fill(0);
      return;
    }
    this.latest = epoch;
    this.nextEpoch?.notify();
    this.nextEpoch = null;
    this.epochs.set(epoch % 256, { epoch, ownLeaf, senders, baseKey: importBaseKey(baseKey), contexts: new Map() });
    setTimeout(() => {
      for (const [bits, earlier] of this.epochs) if (earlier.epoch < epoch) this.epochs.delete(bits);
    }, EPOCH_RETENTION_MS);
  }

  /** Returns the state of a KID, whose key is derived on first use; null if the KID is unknown. */
  findContext(kid: number): KeyContext | null {
    const epoch = this.epochs.get(kid % 256);
    if (!epoch) return null;
    let context = epoch.contexts.get(kid);
    if (!context) {
      const source = SOURCES[Math.floor(kid / 2 ** 20)];
      const participant = epoch.senders.get(kid >> 8 & MAX_LEAF);
      if (source === undefined || participant === undefined) return null;
      const key = epoch.baseKey.then((baseKey) => FrameKey.derive(baseKey, kid));
      context = { origin: { participant, source }, key, window: new ReplayWindow() };
      epoch.contexts.set(kid, context);
    }
    return context;
  }

  /** For a KID that findContext does not know. Senders do not wait for a viewer, so it waits once for the next key. */
  async awaitContext(kid: number): Promise<KeyContext | null> {
    const ahead = (kid - this.latest) & 0xff;
    if (this.epochs.get(this.latest % 256)?.ownLeaf !== NO_LEAF || ahead === 0 || ahead > MAX_EPOCHS_AHEAD) return null;
    if (!this.nextEpoch) {
      let notify!: () => void;
      this.nextEpoch = { added: new Promise((resolve) => { notify = resolve; }), notify };
      setTimeout(notify, KEY_WAIT_MS);
    }
    await this.nextEpoch.added;
    return this.findContext(kid);
  }

  /** Encrypts under the epoch of the send mode and the next counter; null without that epoch's key. */
  async encrypt(source: Source, metadata: Bytes, plaintext: Bytes): Promise<Bytes | null> {
    const epoch = typeof this.sendMode === 'number' ? this.epochs.get(this.sendMode % 256) : undefined;
    if (!epoch || epoch.epoch !== this.sendMode || epoch.ownLeaf > MAX_LEAF) return null;
    const kid = SOURCES.indexOf(source) << 20 | epoch.ownLeaf << 8 | epoch.epoch % 256;
    const context = this.findContext(kid);
    if (!context) return null;
    const counter = this.counters.get(kid) ?? 0;
    this.counters.set(kid, counter + 1);
    return (await context.key).encrypt(counter, metadata, plaintext);
  }
}
