// The roster, with what a host may do to the others. Its lines stay while their
// people do: a menu that is open, or the place of the keyboard, outlives what changes around it.

import type { App } from '../app';
import { displayName, memberOf } from '../e2ee/status';
import { countPeople, raw, t } from '../i18n';
import type { Text } from '../i18n';
import { hostToken } from '../settings';
import { isOutside, isPerson, seats } from '../state';
import type { State } from '../state';
import type { Participant } from '../wire';
import { waitingList } from './door';
import { h, setAttribute, setChildren, setText } from './dom';
import { icon } from './icons';
import { IdentityBadge, identityOf } from './identity';
import { menuFor } from './menu';
import type { Entry } from './menu';
import { avatar, panelHead } from './parts';
import { personEntries } from './person';
import { callList, phoneAvatar, phoneButton } from './telephone';
import type { View } from './view';

const searchFrom = 8; // people that one can overlook

export function peopleView(app: App): View {
  const head = panelHead(t('people.title'), () => app.panel('people'));
  const title = head.querySelector('h2')!;
  const more = h('button', { class: 'plain', type: 'button', label: t('people.invite.more'), title: t('people.invite.more'), data: { action: 'invite-more' } }, icon('more'));
  const search = h('input', { class: 'input', type: 'search', label: t('people.search'), placeholder: t('people.search'), autocomplete: 'off', on: { input: () => draw(app.state) } });
  const searching = h('div', { class: 'search' }, icon('search'), search);
  const none = h('p', { class: 'help nobody', role: 'status', hidden: true }, t('people.nobody'));
  const waiting = waitingList(app);
  const calls = callList(app);
  const phone = phoneButton(app);
  const list = h('ul', { class: 'people', label: t('people.title') });
  const element = h('aside', { class: 'panel', label: t('people.title') },
    head, waiting.element, calls.element, searching, none, list,
    h('footer', { class: 'inviting' },
      h('button', { class: 'button wide', type: 'button', data: { action: 'invite' }, on: { click: () => void app.meetings.copyLink() } },
        icon('link'), h('span', {}, t('people.invite'))),
      phone.element, more, menuFor(more, t('people.invite.more'), () => waysIn(app))));
  const rows = new Map<string, Row>();

  const draw = (s: State) => {
    for (const view of [waiting, calls, phone]) view.update(s);
    setText(title, countPeople(seats(s).length));
    more.hidden = s.role !== 'host' || waysIn(app).length === 0;
    searching.hidden = s.people.length < searchFrom && !search.value;
    const wanted = search.value.trim().toLowerCase();
    // Raised hands in the order of speaking, oneself, the others as they came.
    const rank = (p: Participant) => (p.hand ? -1 : p.id === s.me ? 0 : isPerson(p) ? 1 : 2);
    const order = (a: Participant, b: Participant) => rank(a) - rank(b) || (a.hand ?? 0) - (b.hand ?? 0);
    const named = s.people.map((p) => ({ ...p, name: displayName(memberOf(s.encryption, p.id), p.name) }));
    const found = named.filter((p) => p.name.toLowerCase().includes(wanted)).sort(order);
    none.hidden = found.length > 0;
    const ids = new Set(s.people.map((p) => p.id));
    for (const id of rows.keys()) if (!ids.has(id)) rows.delete(id);
    setChildren(list, found.map((p) => {
      const known = rows.get(p.id);
      const row = known?.name === p.name ? known : p.broadcast ? viewers(app, p) : isPerson(p) ? person(app, p) : connector(app, p);
      rows.set(p.id, row);
      row.update(s, p);
      return row.element;
    }));
  };

  return { element, update: draw };
}

// What a host can give to others beside the link. That of the host takes the proof of having opened the meeting, which is in this browser or not.
function waysIn(app: App): Entry[] {
  const { code, room } = app.state;
  const entries: Entry[] = [];
  if (code) entries.push({ action: 'code', glyph: 'keyboard', label: t('people.code', { code }), note: t('people.code.note'), run: () => void app.copy(code, t('people.code.copied')) });
  if (!hostToken(room)) return entries;
  return [...entries,
    { action: 'host-link', glyph: 'crown', label: t('people.hostLink'), note: t('people.hostLink.note'), run: () => void app.meetings.copyHostLink() },
    { action: 'watch-link', glyph: 'broadcast', label: t('people.watch'), note: t('people.watch.note'), run: () => void app.meetings.copyWatchLink() },
  ];
}

interface Row { name: string; element: HTMLElement; update(s: State, p: Participant): void }

function person(app: App, { id, name, telephone }: Participant): Row {
  const title = h('bdi', { class: 'person-name' });
  const badge = new IdentityBadge();
  const account = h('bdi', { class: 'person-account' });
  const notes = h('span', { class: 'person-notes' });
  const hand = h('span', { class: 'person-hand', role: 'img', label: t('meeting.hand'), title: t('meeting.hand') }, icon('hand'));
  const mute = h('button', { class: 'plain', type: 'button', data: { action: 'mute' }, on: { click: () => void app.muteOther(id) } }, icon('mic'));
  const sound = h('span', { class: 'person-mic' });
  const more = h('button', { class: 'plain', type: 'button', label: t('person.more', { name }), data: { action: 'person' } }, icon('more'));
  const line = h('div', { class: 'person' },
    telephone ? phoneAvatar() : avatar(name), h('div', { class: 'person-words' }, h('span', { class: 'person-title' }, title, badge.element), account, notes),
    hand, mute, sound, more, menuFor(more, raw(name), () => personEntries(app, id)));
  const ask = question(app, id, t('person.remove'), t('people.remove.ask', { name }), t('people.remove.yes'));
  let drawn = '';
  return {
    name,
    element: h('li', { data: { participant: id } }, line, ask.element),
    update(s, p) {
      const self = id === s.me;
      const muted = self ? !s.own.microphone.on : (p.tracks.find((track) => track.source === 'microphone')?.muted ?? true);
      const identity = identityOf(s, id);
      const said = [
        identity?.mismatch,
        p.role === 'host' && t('meeting.host'),
        p.role === 'captioner' && t('captions.title'),
        p.telephone && t('phone.caller'),
        !identity && !p.telephone && isOutside(s, p) && (p.domain || t('people.guest')),
        !identity?.email.endsWith(`@${identity.organization}`) && identity?.organization,
        p.spotlight && t('meeting.spotlight'),
        !p.connected && !self && t('meeting.away'),
        p.tracks.some((track) => track.source === 'screen') && t('people.sharing'),
      ].filter((note) => note).join(' · ');
      setText(title, self ? t('meeting.you', { name: p.name }) : raw(p.name));
      setText(notes, raw(said));
      notes.hidden = said === '';
      badge.update(identity);
      setText(account, raw(identity?.email ?? ''));
      account.hidden = !identity?.email;
      hand.hidden = !p.hand;
      line.classList.toggle('speaking', s.speaker === id && !muted);
      const mayMute = s.role === 'host' && !self && !muted;
      mute.hidden = !mayMute;
      sound.hidden = mayMute;
      setAttribute(mute, 'aria-label', t('people.mute', { name: p.name }));
      setAttribute(mute, 'title', t('people.mute', { name: p.name }));
      if (drawn !== String(muted)) {
        drawn = String(muted);
        sound.className = `person-mic${muted ? ' off' : ''}`;
        const glyph = icon(muted ? 'micOff' : 'mic');
        sound.replaceChildren(glyph, ...(muted ? [h('span', { class: 'said' }, t('meeting.muted'))] : []));
      }
      ask.update(s);
    },
  };
}

function connector(app: App, { id, name }: Participant): Row {
  const mark = h('span', { class: 'avatar broadcast' }, icon('record'));
  mark.setAttribute('aria-hidden', 'true');
  const title = t('connector.recorder');
  const more = h('button', { class: 'plain', type: 'button', label: t('person.more', { name: title }), data: { action: 'person' } }, icon('more'));
  const words = h('div', { class: 'person-words' }, h('span', { class: 'person-name' }, title), h('span', { class: 'person-notes' }, t('connector.note')));
  return {
    name,
    element: h('li', { data: { participant: id } }, h('div', { class: 'person' }, mark, words, more, menuFor(more, title, () => personEntries(app, id)))),
    update() {},
  };
}

// Those who watch without a seat, all in one.
function viewers(app: App, { id, name }: Participant): Row {
  const mark = h('span', { class: 'avatar broadcast' }, icon('broadcast'));
  mark.setAttribute('aria-hidden', 'true');
  const end = t('people.broadcast.end');
  const stop = h('button', { class: 'plain', type: 'button', label: end, title: end, data: { action: 'remove' }, on: { click: () => app.confirm(id) } }, icon('close'));
  const ask = question(app, id, end, t('people.broadcast.ask'), end);
  return {
    name,
    element: h('li', { data: { participant: id } },
      h('div', { class: 'person' }, mark,
        h('div', { class: 'person-words' },
          h('span', { class: 'person-name' }, t('people.broadcast')), h('span', { class: 'person-notes' }, t('people.broadcast.note'))),
        stop),
      ask.element),
    update(s) {
      stop.hidden = s.role !== 'host';
      ask.update(s);
    },
  };
}

// Asks a host whether a seat shall be ended; there only while it is asked.
function question(app: App, id: string, label: Text, ask: Text, yes: Text): { element: HTMLElement; update(s: State): void } {
  const element = h('div', { hidden: true });
  return {
    element,
    update(s) {
      const asked = s.confirming === id;
      if (element.hidden !== asked) return;
      element.hidden = !asked;
      if (!asked) return element.replaceChildren();
      const no = h('button', { class: 'button small', type: 'button', on: { click: () => app.confirm('') } }, t('people.remove.no'));
      element.replaceChildren(h('div', { class: 'confirm', role: 'alertdialog', label },
        h('p', {}, ask),
        h('div', { class: 'row end' }, no,
          h('button', { class: 'button danger small', type: 'button', data: { action: 'confirm' }, on: { click: () => void app.remove(id) } }, yes))));
      requestAnimationFrame(() => no.focus()); // when the menu that asked is gone
    },
  };
}
