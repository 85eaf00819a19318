// A session's subscriptions. A client that wants every track asks once for a standing subscription, so that a
// join needs no request from it. Otherwise it requests each track.

import { failureOf } from '../api';
import { trace } from '../trace';
import { limits } from '../wire';
import type { Signaling } from './signaling';
import type { Views } from './views';

/** The tracks of the others, and those of them that the client wants. */
export interface Selection {
  readonly present: readonly string[];
  readonly wanted: readonly string[];
  /** It also wants every future track. */
  readonly wantsAll: boolean;
}

const retryMs = 1000;

export class Subscriptions {
  private readonly signaling: Pick<Signaling, 'request'>;
  private readonly views: Pick<Views, 'setHiddenByDefault'>;
  /** Returns null while nothing may be requested. */
  private readonly select: () => Selection | null;
  private requested = new Set<string>();
  /** Identifies the request for the standing subscription that is in effect or under way. */
  private standing: symbol | null = null;

  constructor(signaling: Pick<Signaling, 'request'>, views: Pick<Views, 'setHiddenByDefault'>, select: () => Selection | null) {
    this.signaling = signaling;
    this.views = views;
    this.select = select;
  }

  /** Requests what is missing. */
  update(): void {
    const selection = this.select();
    if (!selection) return;
    const stands = selection.wantsAll;
    if (stands && !this.standing) this.startStanding();
    if (!stands && this.standing) this.endStanding();
    if (!stands) this.requestTracks(new Set(selection.wanted));
  }

  /** Follows a move to another breakout room, which ends the subscriptions to single tracks. */
  forgetTracks(): void {
    this.requested.clear();
  }

  /** Follows a resume. A node may have taken the meeting over from a checkpoint without the standing subscription. */
  confirmStanding(isKept: boolean): void {
    if (isKept || !this.standing) return;
    this.dropStanding();
    this.update();
  }

  private startStanding(): void {
    const standing = this.standing = Symbol();
    this.signaling.request('subscribe', { tracks: [], standing: { audio: true, video: true, view: { width: 0, height: 0 } } }).catch((e: unknown) => {
      if (this.standing === standing) this.dropStanding();
      this.retryAfter(e);
    });
    this.views.setHiddenByDefault(true);
  }

  private dropStanding(): void {
    this.standing = null;
    this.requested.clear();
    this.views.setHiddenByDefault(false);
  }

  private endStanding(): void {
    this.dropStanding();
    this.signaling.request('subscribe', { tracks: [], standing: {} }).then(async () => {
      const selection = this.select(); // the server may have subscribed to tracks until now
      const unwanted = selection?.present.filter((id) => !selection.wanted.includes(id)) ?? [];
      for (const tracks of splitTracks(unwanted)) await this.signaling.request('unsubscribe', { tracks });
    }).catch((e: unknown) => {
      this.standing ??= Symbol();
      this.retryAfter(e);
    });
  }

  private requestTracks(wanted: ReadonlySet<string>): void {
    for (const id of this.requested) if (!wanted.has(id)) this.requested.delete(id);
    for (const tracks of splitTracks([...wanted].filter((id) => !this.requested.has(id)))) {
      for (const id of tracks) this.requested.add(id);
      this.signaling.request('subscribe', { tracks }).catch((e: unknown) => {
        for (const id of tracks) this.requested.delete(id);
        this.retryAfter(e);
      });
    }
  }

  private retryAfter(error: unknown): void {
    const { code, retryAfterMs } = failureOf(error);
    trace('subscribe failed', code);
    if (code === 'rate_limited' || code === 'internal') setTimeout(() => this.update(), retryAfterMs || retryMs);
  }
}

function splitTracks(tracks: readonly string[]): string[][] {
  const size = limits.tracksPerRequest;
  return Array.from({ length: Math.ceil(tracks.length / size) }, (_, i) => tracks.slice(i * size, (i + 1) * size));
}
