// The video tiles of the stage. A tile is inserted once and then positioned by CSS, because moving a
// video element in the DOM can pause it.

import { TileSizes } from '../../../lib/meeting/sizes';
import { blame } from '../../../lib/meeting/tiles';
import type { State } from '../../../lib/meeting/state';
import type { Tile } from '../../../lib/meeting/tiles';
import type { Shown } from '../../../lib/meeting/views';
import { draggable } from '../../../ui/drag';
import type { App } from '../../app';
import { cornerOf } from './layout';
import type { PictureInPicture } from './pictureinpicture';
import type { StagePlan } from './plan';
import { stallCheckMs } from './stalldetector';
import { TileView } from './tile';

export class TileSet {
  private readonly app: App;
  private readonly stage: HTMLElement;
  private readonly pictureInPicture: PictureInPicture;
  private readonly views = new Map<string, TileView>();
  private readonly sizes: TileSizes;
  private readonly stallTimer = setInterval(() => this.checkForStalls(), stallCheckMs);
  private requested: ReadonlyMap<string, Shown> = new Map();

  constructor(app: App, stage: HTMLElement, pictureInPicture: PictureInPicture) {
    this.app = app;
    this.stage = stage;
    this.pictureInPicture = pictureInPicture;
    this.sizes = new TileSizes((shown) => {
      this.requested = shown;
      app.room.showing(shown);
    });
    pictureInPicture.onResize = (key, width, height) => this.sizes.aside(key, width, height);
  }

  update(state: State, { all, placements, featured }: StagePlan): void {
    const placed = new Set(placements.map(({ tile }) => tile.key));
    for (const [key, view] of this.views) {
      if (placed.has(key)) continue;
      this.sizes.forget(key);
      view.close();
      this.views.delete(key);
    }
    let previous: TileView | undefined;
    for (const placement of placements) {
      const { tile } = placement;
      const view = this.views.get(tile.key) ?? this.insertTile(tile, previous);
      view.place(placement);
      view.update(state, tile, this.findTrack(tile), tile.quality === 'good' ? null : blame(all, tile));
      if (!tile.self) this.sizes.watch(tile.key, view.element, view.video, tile.pinned);
      previous = view;
    }
    this.pictureInPicture.follow(featured ?? null, featured ? this.findTrack(featured) : null);
  }

  /** The server sends no video for covered tiles. */
  setCovered(covered: boolean): void {
    this.sizes.cover(covered);
  }

  close(): void {
    clearInterval(this.stallTimer);
    this.pictureInPicture.onResize = null;
    this.pictureInPicture.follow(null, null);
    this.sizes.close();
    for (const view of this.views.values()) view.close();
  }

  // An interrupted connection has its own banner, and a hidden page presents no frames.
  private checkForStalls(): void {
    const { link, media, encryption } = this.app.state;
    const isReceiving = link === 'open' && media === 'connected' && encryption.mode !== 'starting' && document.visibilityState === 'visible';
    for (const [key, view] of this.views) view.checkForStall(isReceiving && !!this.requested.get(key)?.width);
  }

  private insertTile(tile: Tile, previous: TileView | undefined): TileView {
    const { app, stage } = this;
    const view = new TileView(app, tile);
    this.views.set(tile.key, view);
    if (tile.self) draggable(view.element, (x, y) => app.look({ corner: cornerOf(x, y, stage.clientWidth, stage.clientHeight) }));
    if (previous) previous.element.after(view.element);
    else stage.prepend(view.element);
    return view;
  }

  private findTrack(tile: Tile): MediaStreamTrack | null {
    return tile.self ? this.app.media.track('camera') : this.app.room.findVideo(tile);
  }
}
