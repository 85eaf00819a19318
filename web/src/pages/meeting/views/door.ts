// The waiting room and the admission policy, as hosts see them.

import { failureOf } from '../../../lib/api';
import type { App } from '../app';
import { admitUnencrypted, causesFallback } from '../guard';
import { raw, t } from '../../../ui/i18n';
import { isPerson } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import type { Knocker } from '../../../lib/wire';
import { createAffiliationBadges } from './affiliation';
import { h, setChildren, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { Entry } from '../../../ui/menu';
import { avatar } from '../../../ui/parts';
import { phoneAvatar } from './telephone';
import type { View } from '../../../ui/view';

/** The notification above the stage while clients wait. */
export function knockStrip(app: App): View {
  const words = h('span');
  const badges = h('span', { class: 'affiliations' });
  let shown: State['knocks'] = [];
  const admitAll = () => {
    const knocks = app.state.knocks.filter((k) => !causesFallback(app.state, k));
    if (knocks.length > 0) void app.admit(...knocks.map((k) => k.knock));
  };
  const admit = h('button', { class: 'button small primary', type: 'button', data: { action: 'admit' }, on: { click: admitAll } });
  const look = h('button', { class: 'button small', type: 'button', data: { action: 'who' }, on: { click: () => app.state.panel === 'people' || app.panel('people') } }, t('door.look'));
  // The words are a region of their own, so that they are read out, and not the buttons.
  const element = h('div', { class: 'strip knocks', hidden: true }, icon('people'), h('span', { role: 'status' }, badges, words), admit, look);
  return {
    element,
    update(s) {
      const { knocks, panel, encryption } = s;
      element.hidden = knocks.length === 0;
      if (shown !== knocks) badges.replaceChildren(...createAffiliationBadges(knocks));
      shown = knocks;
      const [first] = knocks;
      if (!first) return setText(words, raw(''));
      const callers = knocks.filter((k) => k.telephone).length;
      const unencrypted = knocks.filter((k) => causesFallback(s, k)).length;
      let text = knocks.length === 1
        ? t(callers ? 'phone.knocked' : first.connector ? 'encoder.knocked' : 'notice.knocked', { name: first.name })
        : t(callers ? 'phone.knocked.many' : 'door.many', { count: knocks.length, callers });
      if (unencrypted > 0) text = knocks.length === 1 ? t('guard.knocked', { name: first.name }) : t('guard.knocked.many', { count: knocks.length, unencrypted });
      const warn = encryption.mode === 'encrypted' && panel !== 'people'; // the list has its own warning
      if (warn && callers > 0) text = t('phone.knocked.encrypted', { text });
      if (warn && knocks.some((k) => k.connector)) text = t('encoder.knocked.encrypted', { text });
      setText(words, text);
      admit.hidden = unencrypted === knocks.length;
      setText(admit, t(unencrypted > 0 ? 'guard.admit.others' : knocks.length === 1 ? 'door.admit' : 'door.admit.all'));
      look.hidden = panel === 'people';
    },
  };
}

/** The waiting clients in the participant list. */
export function waitingList(app: App): View {
  const list = h('ul', { label: t('door.waiting') });
  const warning = h('p', { class: 'help' }, t('phone.dial.keys'));
  const encoderWarning = h('p', { class: 'help' }, t('encoder.keys'));
  const price = h('p', { class: 'help' }, t('guard.price'));
  const element = h('section', { class: 'waiting', hidden: true }, h('h3', {}, t('door.waiting')), list, price, warning, encoderWarning);
  const rows = new Map<string, HTMLElement>();
  const row = (knocker: Knocker, unencrypted: boolean): HTMLElement => {
    const { knock, name, telephone } = knocker;
    const admitAnyway = () => void admitUnencrypted(app.room, knocker).catch((e: unknown) => app.problem(failureOf(e).problem));
    const away = t('door.away', { name });
    return h('li', { class: 'person', data: { knock } },
      telephone ? phoneAvatar() : avatar(name),
      h('div', { class: 'person-words' }, h('bdi', { class: 'person-name' }, raw(name)),
        h('span', { class: 'person-notes' }, ...createAffiliationBadges([knocker])),
        unencrypted && h('span', { class: 'person-notes' }, t('guard.note'))),
      unencrypted
        ? h('button', { class: 'button small', type: 'button', data: { action: 'admit-unencrypted' }, label: t('guard.admit.one', { name }), on: { click: admitAnyway } }, t('guard.admit'))
        : h('button', { class: 'button small primary', type: 'button', data: { action: 'admit' }, label: t('door.admit.one', { name }), on: { click: () => void app.admit(knock) } }, t('door.admit')),
      h('button', { class: 'plain', type: 'button', data: { action: 'turn-away' }, label: away, title: away, on: { click: () => void app.turnAway(knock) } }, icon('close')));
  };
  return {
    element,
    update(s) {
      const { knocks, encryption } = s;
      const keyOf = (k: Knocker) => `${k.knock} ${causesFallback(s, k)}`;
      price.hidden = !knocks.some((k) => causesFallback(s, k));
      warning.hidden = encryption.mode !== 'encrypted' || !knocks.some((k) => k.telephone);
      encoderWarning.hidden = encryption.mode !== 'encrypted' || !knocks.some((k) => k.connector);
      element.hidden = knocks.length === 0;
      for (const id of rows.keys()) if (!knocks.some((k) => keyOf(k) === id)) rows.delete(id);
      setChildren(list, knocks.map((k) => {
        const known = rows.get(keyOf(k)) ?? row(k, causesFallback(s, k));
        rows.set(keyOf(k), known);
        return known;
      }));
    },
  };
}

/** What a host decides for everybody. */
export function hostEntries(app: App, { door, people, me }: State): Entry[] {
  const others = people.filter((p) => p.id !== me && isPerson(p));
  const entries: Entry[] = [
    { head: t('door.title') },
    { action: 'lobby', glyph: 'people', label: t('door.lobby'), checked: door.lobby, toggle: true, run: () => void app.setDoor({ lobby: !door.lobby }) },
    { action: 'lock', glyph: 'lock', label: t('door.locked'), checked: door.locked, toggle: true, run: () => void app.setDoor({ locked: !door.locked }) },
  ];
  if (door.lobby && app.account.state.service === 'there') {
    const checked = door.colleagues === 'admit';
    entries.splice(2, 0, { action: 'admit-colleagues', glyph: 'verified', label: t('door.colleagues'), checked, toggle: true, run: () => void app.setDoor({ colleagues: checked ? 'wait' : 'admit' }) });
  }
  if (others.length === 0) return entries;
  entries.push(null, { action: 'mute-all', glyph: 'micOff', label: t('host.mute'), run: () => void app.moderate('mute') });
  if (others.some((p) => p.hand)) entries.push({ action: 'lower-hands', glyph: 'hand', label: t('host.hands'), run: () => void app.moderate('lower-hand') });
  if (others.some((p) => p.tracks.some((track) => track.source === 'screen'))) {
    entries.push({ action: 'stop-shares', glyph: 'screen', label: t('host.shares'), run: () => void app.moderate('stop-share') });
  }
  const quiet = others.some((p) => p.quiet);
  entries.push({ action: 'quiet', glyph: 'chat', label: t(quiet ? 'host.unquiet' : 'host.quiet'), run: () => void app.moderate(quiet ? 'unquiet' : 'quiet') });
  return entries;
}
