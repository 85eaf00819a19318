// Picture-in-picture: a small window above all others that shows whoever is
// large on the stage, or spoke last, and follows them. Without a picture of
// theirs it shows the face that their tile has.

import { t } from '../../../ui/i18n';
import type { Tile } from '../../../lib/meeting/state';
import { trace } from '../../../lib/trace';
import { h } from '../../../ui/dom';
import { hue, initials } from '../../../ui/parts';
import { showTrack } from '../../../lib/meeting/picture';

export function canShowAside(): boolean {
  return document.pictureInPictureEnabled === true;
}

export class Aside {
  private readonly video = h('video', { class: 'said', label: t('control.aside') });
  private readonly seen: (key: string, width: number, height: number) => void;
  private face: { of: string; track: MediaStreamTrack } | null = null;
  private tile: Tile | null = null;
  private track: MediaStreamTrack | null = null;
  private window: PictureInPictureWindow | null = null;

  /** seen: which tile is to be seen there, with how many pixels; '' when none is. */
  constructor(seen: (key: string, width: number, height: number) => void) {
    this.seen = seen;
    this.video.muted = true;
    this.video.autoplay = true;
    this.video.playsInline = true;
    this.video.addEventListener('leavepictureinpicture', () => this.left());
  }

  follow(tile: Tile | null, track: MediaStreamTrack | null): void {
    this.tile = tile;
    this.track = tile?.video ? track : null;
    if (this.window) this.show();
  }

  /** Needs a gesture. */
  toggle(): void {
    if (this.window) {
      void document.exitPictureInPicture().catch(() => undefined);
      return;
    }
    document.body.append(this.video);
    this.show();
    const open = async () => {
      if (this.video.readyState === 0) await new Promise((resolve) => this.video.addEventListener('loadedmetadata', resolve, { once: true }));
      this.window = await this.video.requestPictureInPicture();
      this.window.addEventListener('resize', () => this.tell());
      this.tell();
    };
    open().catch((e: unknown) => {
      trace('no picture in picture', String(e));
      this.left();
    });
  }

  close(): void {
    if (this.window) void document.exitPictureInPicture().catch(() => undefined);
    this.left();
  }

  private show(): void {
    showTrack(this.video, this.track ?? this.drawn(this.tile?.name ?? ''));
    this.tell();
  }

  private tell(): void {
    if (!this.window) return;
    this.seen(this.track ? (this.tile?.key ?? '') : '', this.window.width * devicePixelRatio, this.window.height * devicePixelRatio);
  }

  private left(): void {
    this.window = null;
    this.face?.track.stop();
    this.face = null;
    showTrack(this.video, null);
    this.video.remove();
    this.seen('', 0, 0);
  }

  private drawn(name: string): MediaStreamTrack | null {
    if (this.face?.of === name) return this.face.track;
    this.face?.track.stop();
    const canvas = h('canvas');
    [canvas.width, canvas.height] = [640, 360];
    const c = canvas.getContext('2d');
    const [track] = canvas.captureStream(1).getVideoTracks();
    if (!c || !track) return null;
    c.fillStyle = '#1f2428';
    c.fillRect(0, 0, 640, 360);
    c.fillStyle = `oklch(0.48 0.09 ${hue(name)})`;
    c.beginPath();
    c.arc(320, 180, 80, 0, 2 * Math.PI);
    c.fill();
    c.fillStyle = '#ffffff';
    c.font = '600 60px sans-serif';
    c.textAlign = 'center';
    c.textBaseline = 'middle';
    c.fillText(initials(name), 320, 184);
    this.face = { of: name, track };
    return track;
  }
}
