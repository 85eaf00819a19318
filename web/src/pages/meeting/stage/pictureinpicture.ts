// The picture-in-picture window. It follows one tile, and shows its avatar while it has no video.

import { showTrack } from '../../../lib/meeting/picture';
import type { Tile } from '../../../lib/meeting/tiles';
import { trace } from '../../../lib/trace';
import { hue, initials } from '../../../ui/components/avatar';
import { t } from '../../../ui/i18n';

export class PictureInPicture {
  /** Receives the key of the tile whose video is shown, or '', and the window's size in device pixels. */
  onResize: ((key: string, width: number, height: number) => void) | null = null;
  private readonly video = document.createElement('video');
  private avatar: { name: string; track: MediaStreamTrack } | null = null;
  private tile: Tile | null = null;
  private track: MediaStreamTrack | null = null;
  private window: PictureInPictureWindow | null = null;

  constructor() {
    this.video.className = 'said';
    this.video.setAttribute('aria-label', t('control.aside'));
    this.video.muted = true;
    this.video.autoplay = true;
    this.video.playsInline = true;
    this.video.addEventListener('leavepictureinpicture', () => this.releaseWindow());
  }

  follow(tile: Tile | null, track: MediaStreamTrack | null): void {
    this.tile = tile;
    this.track = tile?.video ? track : null;
    if (this.window) this.showTile();
  }

  /** Requires user activation. */
  toggle(): void {
    if (this.window) {
      void document.exitPictureInPicture().catch(() => undefined);
      return;
    }
    document.body.append(this.video);
    this.showTile();
    const open = async () => {
      if (this.video.readyState === 0) await new Promise((resolve) => this.video.addEventListener('loadedmetadata', resolve, { once: true }));
      this.window = await this.video.requestPictureInPicture();
      this.window.addEventListener('resize', () => this.reportSize());
      this.reportSize();
    };
    open().catch((e: unknown) => {
      trace('no picture in picture', String(e));
      this.releaseWindow();
    });
  }

  close(): void {
    if (this.window) void document.exitPictureInPicture().catch(() => undefined);
    this.releaseWindow();
  }

  private showTile(): void {
    showTrack(this.video, this.track ?? this.drawAvatar(this.tile?.name ?? ''));
    this.reportSize();
  }

  private reportSize(): void {
    if (!this.window) return;
    this.onResize?.(this.track ? (this.tile?.key ?? '') : '', this.window.width * devicePixelRatio, this.window.height * devicePixelRatio);
  }

  private releaseWindow(): void {
    this.window = null;
    this.avatar?.track.stop();
    this.avatar = null;
    showTrack(this.video, null);
    this.video.remove();
    this.onResize?.('', 0, 0);
  }

  private drawAvatar(name: string): MediaStreamTrack | null {
    if (this.avatar?.name === name) return this.avatar.track;
    this.avatar?.track.stop();
    const canvas = document.createElement('canvas');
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
    this.avatar = { name, track };
    return track;
  }
}
