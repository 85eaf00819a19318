// The stage: all tiles, as large as the room allows. They stand where layout.ts
// puts them and never move within the document, which would stop their pictures.

import type { App } from '../app';
import { raw, t } from '../../../ui/i18n';
import { linkOf, withFingerprint } from '../../../lib/route';
import { blame, canBeMainView, largeTiles, tiles } from '../../../lib/meeting/state';
import { countParticipants } from '../../../lib/meeting/rows';
import type { State, Tile } from '../../../lib/meeting/state';
import { Aside } from './aside';
import { h, setChildren, setText } from '../../../ui/dom';
import { draggable } from '../../../ui/drag';
import { icon } from '../../../ui/icons';
import { identityOf } from './identity';
import { arrange, cornerOf, floating, settled } from './layout';
import type { Area } from './layout';
import { TileSizes } from '../../../lib/meeting/sizes';
import { TileView } from './tile';
import type { View } from '../../../ui/view';

const gap = 8;

export interface StageView extends View {
  /** Shows whoever is large, or spoke last, in a small window above all others; or no more. */
  aside(): void;
}

export function stageView(app: App): StageView {
  const more = h('div', { class: 'tile more' });
  const link = h('p', { class: 'code' });
  const invite = h('div', { class: 'invite' },
    h('h2', {}, t('meeting.alone.title')),
    h('p', {}, t('meeting.alone.text')),
    link,
    h('button', { class: 'button primary', type: 'button', data: { action: 'invite' }, on: { click: () => void app.meetings.copyLink() } },
      icon('link'), h('span', {}, t('control.copy'))));
  const element = h('section', { class: 'stage', label: t('meeting.stage') });
  const views = new Map<string, TileView>();
  const sizes = new TileSizes((shown) => app.room.showing(shown));
  const aside = new Aside((key, width, height) => sizes.aside(key, width, height));
  let last: State | null = null;
  let order: string[] = []; // of those who are not large, but oneself

  const trackOf = (tile: Tile) => (tile.self ? app.media.track('camera') : tile.mid ? (app.room.peer?.receiver(tile.mid) ?? null) : null);

  const viewOf = (tile: Tile, all: readonly Tile[]): TileView => {
    let view = views.get(tile.key);
    if (!view) {
      view = new TileView(app, tile);
      views.set(tile.key, view);
      if (tile.self) {
        draggable(view.element, (x, y) => app.look({ corner: cornerOf(x, y, element.clientWidth, element.clientHeight) }));
      }
    }
    if (!tile.self) sizes.watch(tile.key, view.element, view.video, tile.pinned);
    view.update(tile, trackOf(tile), blame(all, tile));
    view.badge.update(identityOf(app.state, tile.participant), true);
    return view;
  };

  const draw = (s: State) => {
    const stage = { width: element.clientWidth, height: element.clientHeight, gap };
    if (stage.width === 0 || stage.height === 0) return;
    sizes.cover(getComputedStyle(element).visibility === 'hidden'); // by a panel, where there is no room for both
    const all = tiles(s);
    const large = largeTiles(s, all);
    const me = all.find((tile) => tile.self);
    const alone = countParticipants(s) <= 1 && large.length === 0;
    const solo = s.look.layout === 'speaker' && large.length > 0;
    // Of two people one fills the stage, and oneself is small beside.
    const apart = s.look.self === 'corner' || (s.look.self === 'auto' && (solo || (large.length === 0 && all.length === 2 && all.some(canBeMainView))));
    const aloof = me !== undefined && !alone && !large.includes(me) && (apart || s.look.self === 'hidden');
    if (last?.look !== s.look) order = [];
    order = settled(order, all.filter((tile) => !large.includes(tile) && !tile.self).map((tile) => tile.key));
    const rank = (tile: Tile) => (tile.self ? -1 : order.indexOf(tile.key));
    const others = all.filter((tile) => !large.includes(tile) && !(aloof && tile === me)).sort((a, b) => rank(a) - rank(b));
    const { places, more: rest, hidden, note } = arrange(large, others, stage, { alone: solo, note: alone && !s.application });

    const byKey = new Map(all.map((tile) => [tile.key, tile]));
    const children: HTMLElement[] = [];
    const used = new Set<string>();
    const put = (tile: Tile, area: Area, isLarge: boolean): TileView => {
      const view = viewOf(tile, all);
      view.place(area, isLarge);
      used.add(tile.key);
      children.push(view.element);
      return view;
    };
    for (const place of places) put(byKey.get(place.key)!, place, place.large).element.classList.remove('floating');
    if (me && aloof && s.look.self !== 'hidden') put(me, floating(s.look.corner, stage), false).element.classList.add('floating');
    for (const [key, view] of views) {
      if (used.has(key)) continue;
      sizes.forget(key);
      view.close();
      views.delete(key);
    }
    if (note) children.push(stand(invite, note));
    if (rest && !solo) {
      setText(more, t('meeting.more', { count: hidden }));
      children.push(stand(more, rest));
    }
    setChildren(element, children);

    const followed = large[0] ?? all.find((tile) => tile.spoke) ?? all.find(canBeMainView) ?? all.find((tile) => !tile.self);
    aside.follow(followed ?? null, followed ? trackOf(followed) : null);
  };

  // What follows a change of the window follows at once; everything else may glide.
  const resized = new ResizeObserver(() => {
    element.classList.add('resizing');
    if (last) draw(last);
    requestAnimationFrame(() => requestAnimationFrame(() => element.classList.remove('resizing')));
  });
  resized.observe(element);
  return {
    element,
    aside: () => aside.toggle(),
    update(s) {
      setText(link, raw(withFingerprint(linkOf(s.room, null, s.encryption.pin), app.identity.fingerprint)));
      draw(s);
      last = s;
    },
    close() {
      resized.disconnect();
      aside.close();
      sizes.close();
      for (const view of views.values()) view.close();
    },
  };
}

function stand(element: HTMLElement, { x, y, width, height }: Area): HTMLElement {
  for (const [name, value] of Object.entries({ x, y, width, height })) element.style.setProperty(`--${name}`, `${value}px`);
  return element;
}
