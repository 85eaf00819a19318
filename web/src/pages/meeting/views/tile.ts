// One tile of the stage: a person or a shared screen.

import type { App } from '../app';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { Blame, Tile } from '../../../lib/meeting/state';
import { connectorKinds, titleOfRow } from './connectorkinds';
import { h, setAttribute, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { IdentityBadge } from './identity';
import type { Area } from './layout';
import { menuFor } from '../../../ui/menu';
import { avatar } from '../../../ui/parts';
import { personEntries } from './person';
import { Picture, keepPortraitWhole, nameVideo } from '../../../lib/meeting/picture';
import { phoneAvatar } from './telephone';

export class TileView {
  readonly element: HTMLElement;
  readonly video: HTMLVideoElement;
  readonly badge = new IdentityBadge();
  private readonly app: App;
  private readonly name = h('bdi', { class: 'plate-name' });
  private readonly muted = h('span', { class: 'plate-muted', role: 'img', label: t('meeting.muted'), title: t('meeting.muted') }, icon('micOff'));
  private readonly quality = h('span', { class: 'plate-quality', role: 'img', hidden: true });
  private readonly hand = h('span', { class: 'tile-hand', role: 'img', label: t('meeting.hand'), title: t('meeting.hand'), hidden: true }, icon('hand'));
  private readonly away = h('span', { class: 'tile-away' }, t('meeting.away'));
  private readonly pin: HTMLButtonElement;
  private readonly more: HTMLButtonElement;
  private readonly menu: HTMLElement;
  private readonly face = h('div', { class: 'tile-face' });
  private faceOf: string | null = null;
  private readonly picture: Picture;

  constructor(app: App, tile: Tile) {
    this.video = h('video', {});
    this.picture = new Picture(this.video, (live) => this.element.classList.toggle('live', live));
    // Where the whole picture is shown the tile may have room left beside it: what is written on it stands on the picture.
    this.video.addEventListener('resize', () => {
      const { videoWidth, videoHeight } = this.video;
      if (videoWidth && videoHeight) this.element.style.setProperty('--aspect', String(videoWidth / videoHeight));
    });
    keepPortraitWhole(this.video);
    this.pin = h('button', { class: 'tile-act tile-pin', type: 'button', hidden: tile.self, on: { click: () => app.pin(tile.key) } }, icon('pin'));
    this.more = h('button', { class: 'tile-act tile-more', type: 'button' }, icon('more'));
    this.menu = menuFor(this.more, raw(tile.name), () => personEntries(app, tile.participant, tile.kind));
    this.element = h('article', { class: 'tile', data: { participant: tile.participant, kind: tile.kind } },
      h('div', { class: 'tile-frame' },
        this.face, this.video, this.away, this.hand,
        h('div', { class: 'tile-acts' }, this.pin, this.more, this.menu),
        h('div', { class: 'plate' }, this.muted, this.name, this.badge.element, this.quality)));
    // Where nothing hovers, a touch shows what can be done.
    this.element.addEventListener('click', () => this.element.classList.toggle('touched'));
    this.element.classList.toggle('screen', tile.kind === 'screen');
    this.element.classList.toggle('self', tile.self);
    this.app = app;
  }

  /** Where it stands on the stage. */
  place({ x, y, width, height }: Area, large: boolean): void {
    const { style, classList } = this.element;
    const set = (name: string, value: number) => style.setProperty(name, `${value}px`);
    set('--x', x);
    set('--y', y);
    set('--width', width);
    set('--height', height);
    classList.toggle('large', large);
    classList.toggle('small', width < 200 || height < 110);
  }

  update(tile: Tile, track: MediaStreamTrack | null, why: Blame): void {
    const { element } = this;
    this.video.classList.toggle('mirror', tile.self && !this.app.media.usesRearCamera());
    const title = titleOf(tile);
    const { people, consent, encryption } = this.app.state;
    const withheld = tile.self ? consent.pending.length > 0 : people.some((p) => p.withheld && p.id === tile.participant);
    setText(this.name, title);
    setAttribute(this.name, 'title', title);
    setAttribute(element, 'aria-label', title);
    this.muted.hidden = !(tile.muted || withheld) || tile.kind === 'screen' || !!tile.connector;
    this.showQuality(tile.quality, why);
    element.classList.toggle('speaking', tile.speaking);
    this.hand.hidden = !tile.hand || tile.kind === 'screen';
    element.classList.toggle('pinned', tile.pinned);
    const what = t(tile.pinned ? 'meeting.unpin' : 'meeting.pin', { name: title });
    setAttribute(this.pin, 'aria-label', what);
    setAttribute(this.pin, 'title', what);
    setAttribute(this.menu, 'aria-label', tile.name);
    setAttribute(this.more, 'aria-label', t('person.more', { name: title }));
    element.classList.toggle('away', !tile.connected);
    this.away.hidden = tile.connected && (!withheld || tile.self);
    setText(this.away, t(tile.connected ? 'consent.withheld' : 'meeting.away'));
    if (this.faceOf !== tile.name) {
      this.faceOf = tile.name;
      this.face.replaceChildren(tile.kind === 'screen' ? icon('screen') : tile.connector ? icon(connectorKinds[tile.connector].glyph) : tile.telephone ? phoneAvatar() : avatar(tile.name));
    }
    this.picture.show(tile.self ? tile.video : nameVideo(withheld ? '' : tile.video, encryption), track);
  }

  private showQuality(grade: Tile['quality'], why: Blame): void {
    const now = `${grade} ${why}`;
    if (now === this.quality.dataset['now']) return;
    this.quality.dataset['now'] = now;
    this.quality.hidden = grade === 'good';
    this.quality.dataset['grade'] = grade;
    if (grade === 'good') return;
    const what = t(`quality.${grade}.${why}`);
    setAttribute(this.quality, 'aria-label', what);
    this.quality.title = what;
    this.quality.replaceChildren(icon(grade === 'fair' ? 'signalFair' : 'signalPoor'));
  }

  close(): void {
    this.picture.show('', null);
    this.element.remove();
  }
}

export function titleOf(tile: Tile): Text {
  if (tile.kind === 'screen') return t('meeting.screenOf', { name: tile.name });
  const title = titleOfRow({ kind: tile.connector ?? 'person', name: tile.name });
  const name = tile.connector === 'streaming' && tile.name ? t('encoder.tile', { name: tile.name, title }) : title;
  return tile.self ? t('meeting.you', { name }) : name;
}
