// Keeps the application's video elements on the tracks of their participants, and reports their sizes.

import type { LocalMedia } from '../../src/lib/meeting/media';
import { Picture as Shown } from '../../src/lib/meeting/picture';
import type { Room } from '../../src/lib/meeting/room';
import { TileSizes } from '../../src/lib/meeting/sizes';
import type { Action, State } from '../../src/lib/meeting/state';
import { tiles } from '../../src/lib/meeting/tiles';
import type { Tile } from '../../src/lib/meeting/tiles';
import type { Store } from '../../src/lib/store';

/** Selects one of a participant's video sources. */
export type Picture = 'camera' | 'screen';

const keyOf = (participant: string, picture: Picture): string => (picture === 'screen' ? `${participant}/screen` : participant);

/** @internal */
export class Pictures {
  private readonly store: Store<State, Action>;
  private readonly room: Room;
  private readonly media: LocalMedia;
  private readonly shown = new Map<string, Shown>(); // by the keys of tiles
  private sizes: TileSizes | null = null; // while there is a meeting

  constructor(store: Store<State, Action>, room: Room, media: LocalMedia) {
    this.store = store;
    this.room = room;
    this.media = media;
  }

  start(): void {
    this.sizes = new TileSizes((sizes) => this.room.showing(sizes));
  }

  stop(): void {
    for (const shown of this.shown.values()) shown.show('', null);
    this.shown.clear();
    this.sizes?.close();
    this.sizes = null;
  }

  /** Returns a function that detaches the element. */
  attach(video: HTMLVideoElement, participant: string, picture: Picture): () => void {
    const key = keyOf(participant, picture);
    const shown = new Shown(video, (live) => { video.style.visibility = live ? '' : 'hidden'; });
    video.style.visibility = 'hidden';
    this.shown.get(key)?.show('', null);
    this.shown.set(key, shown);
    if (participant !== this.store.get().me) this.sizes?.watch(key, video, video, false);
    this.draw();
    return () => {
      shown.show('', null);
      if (this.shown.get(key) !== shown) return;
      this.shown.delete(key);
      this.sizes?.forget(key);
    };
  }

  findTrack(participant: string, picture: Picture): MediaStreamTrack | null {
    return this.findVideo(tiles(this.store.get()), keyOf(participant, picture))?.track ?? null;
  }

  draw(): void {
    const all = tiles(this.store.get());
    for (const [key, shown] of this.shown) {
      const found = this.findVideo(all, key);
      shown.show(found?.of ?? '', found?.track ?? null);
    }
  }

  private findVideo(all: readonly Tile[], key: string): { of: string; track: MediaStreamTrack | null } | null {
    const tile = all.find((one) => one.key === key);
    if (!tile?.video) return null;
    return { of: tile.video, track: tile.self ? this.media.track('camera') : this.room.findVideo(tile) };
  }
}
