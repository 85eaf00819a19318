// One tile of the stage: a participant or a shared screen. It owns the video element, and renders
// the labels and buttons beside it as a Preact root of their own.

import { render } from 'preact';
import { memberOf } from '../../../lib/e2ee/status';
import { Picture, keepPortraitWhole, nameVideo } from '../../../lib/meeting/picture';
import { findParticipant } from '../../../lib/meeting/rows';
import type { Blame, State, Tile } from '../../../lib/meeting/state';
import type { App } from '../app';
import { toStyle } from './plan';
import type { Placement } from './plan';
import { TileOverlay, formatTileTitle } from './tileoverlay';

export class TileView {
  readonly element = document.createElement('article');
  readonly video = document.createElement('video');
  private readonly overlay = document.createElement('div');
  private readonly player = new Picture(this.video, (live) => this.element.classList.toggle('live', live));
  private readonly app: App;

  constructor(app: App, tile: Tile) {
    this.app = app;
    const { element, video } = this;
    const frame = element.appendChild(document.createElement('div'));
    frame.className = 'tile-frame';
    frame.append(this.overlay, video);
    this.setClasses({ tile: true, screen: tile.kind === 'screen', self: tile.self });
    Object.assign(element.dataset, { participant: tile.participant, kind: tile.kind });
    // The frame of an uncropped video takes its aspect ratio, so that the labels stay on the video.
    video.addEventListener('resize', () => {
      if (video.videoWidth && video.videoHeight) element.style.setProperty('--aspect', String(video.videoWidth / video.videoHeight));
    });
    keepPortraitWhole(video);
    // Without hover, a tap reveals the buttons.
    element.addEventListener('click', () => element.classList.toggle('touched'));
  }

  place({ area, isLarge, isFloating }: Placement): void {
    for (const [name, value] of Object.entries(toStyle(area))) this.element.style.setProperty(name, value);
    this.setClasses({ large: isLarge, floating: isFloating, small: area.width < 200 || area.height < 110 });
  }

  update({ people, consent, encryption }: State, tile: Tile, track: MediaStreamTrack | null, weakLink: Blame | null): void {
    const entry = findParticipant(people, tile.participant);
    const withheld = tile.self ? consent.pending.length > 0 : !!entry?.withheld;
    this.player.show(tile.self ? tile.video : nameVideo(withheld ? '' : tile.video, encryption), track);
    this.video.classList.toggle('mirror', tile.self && !this.app.media.usesRearCamera());
    this.setClasses({ speaking: tile.speaking, pinned: tile.pinned, away: !tile.connected });
    const title = formatTileTitle(tile);
    if (this.element.getAttribute('aria-label') !== title) this.element.setAttribute('aria-label', title);
    const { key, ...fields } = tile;
    const member = memberOf(encryption, tile.participant);
    render(<TileOverlay {...fields} app={this.app} tileKey={key} withheld={withheld} weakLink={weakLink} member={member} rosterName={entry?.name} />, this.overlay);
  }

  close(): void {
    this.player.show('', null);
    render(null, this.overlay);
    this.element.remove();
  }

  private setClasses(classes: Record<string, boolean>): void {
    for (const [name, isSet] of Object.entries(classes)) this.element.classList.toggle(name, isSet);
  }
}
