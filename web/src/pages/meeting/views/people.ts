// The participant list, with what a host may do to the others. A row's element lasts as long as the
// row, so that an open menu and the focus survive changes around it.

import type { App } from '../app';
import type { ConnectorKind } from '../../../lib/e2ee/status';
import { isViewerLinkId } from '../../../lib/e2ee/viewersecret';
import { countPeople, raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { chooseName, countParticipants, destinationOf, isPersonRow, looksAlike, participantRows } from '../../../lib/meeting/rows';
import type { ParticipantRow } from '../../../lib/meeting/rows';
import { hostToken } from '../../../lib/hosttokens';
import { isOutside } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import { encryptsViewerLink } from '../viewerlink';
import { connectorKinds, describeConnector, titleOfRow } from './connectorkinds';
import { waitingList } from './door';
import { h, setAttribute, setChildren, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { IdentityBadge, identityOf } from './identity';
import { menuFor } from '../../../ui/menu';
import type { Entry } from '../../../ui/menu';
import { avatar, panelHead } from '../../../ui/parts';
import { personEntries } from './person';
import { callList, phoneAvatar, phoneButton } from './telephone';
import { drawIsolated } from '../../../ui/view';
import type { View } from '../../../ui/view';
import { viewerLinkRow } from './viewerlink';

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
  const footer = element.querySelector<HTMLElement>('.inviting')!;
  const rows = new Map<string, { row: ParticipantRow; view: Row; presence: HTMLElement }>();

  const drawRow = (s: State, row: ParticipantRow) => {
    let drawn = rows.get(row.id);
    // A row that is about to go keeps its look.
    if (!drawn || row.presence !== 'leaving' || drawn.row.kind !== row.kind) {
      if (drawn?.row.name !== row.name || drawn.row.kind !== row.kind || !drawn.row.keyHolder !== !row.keyHolder && !isPersonRow(row)) {
        drawn = { row, view: createRow(app, row), presence: h('span', { class: 'person-presence' }) };
        drawn.view.element.querySelector('.person-words')?.append(drawn.presence);
        rows.set(row.id, drawn);
      }
      const { view } = drawn;
      drawn.row = row;
      drawIsolated(() => view.update(s, row));
    }
    setAttribute(drawn.view.element, 'data-presence', row.presence);
    setText(drawn.presence, row.presence === 'here' ? raw('') : t(`holder.${row.presence}`));
    drawn.presence.hidden = row.presence === 'here';
  };

  const draw = (s: State) => {
    const all = participantRows(s);
    setText(title, countPeople(countParticipants(s)));
    searching.hidden = all.length < searchFrom && !search.value;
    const ids = new Set(all.map((row) => row.id));
    for (const id of rows.keys()) if (!ids.has(id)) rows.delete(id);
    for (const row of all) drawRow(s, row);
    const wanted = search.value.trim().toLowerCase();
    const found = [...rows.values()].filter(({ row }) => titleOfRow(row).toLowerCase().includes(wanted));
    // Raised hands in the order of speaking, the user, people, services, other rooms; each in the order of arrival.
    const handOf = ({ entry }: ParticipantRow) => (typeof entry?.hand === 'number' ? entry.hand : 0);
    const rank = (row: ParticipantRow) => (handOf(row) ? -1 : row.id === s.me ? 0 : row.presence === 'elsewhere' ? 3 : isPersonRow(row) ? 1 : 2);
    found.sort((a, b) => rank(a.row) - rank(b.row) || handOf(a.row) - handOf(b.row));
    none.hidden = found.length > 0;
    setChildren(list, found.map(({ view }) => view.element));
    for (const view of [waiting, calls, phone]) drawIsolated(() => view.update(s));
    footer.hidden = s.application !== null; // only the application can invite
    more.hidden = s.role !== 'host' || waysIn(app).length === 0;
  };

  return { element, update: draw };
}

// What a host can give to others beside the link. That of the host takes the proof of having opened the meeting, which is in this browser or not.
function waysIn(app: App): Entry[] {
  const { code, room } = app.state;
  const entries: Entry[] = [];
  if (code) entries.push({ action: 'code', glyph: 'keyboard', label: t('people.code', { code }), note: t('people.code.note'), run: () => void app.copy(code, t('people.code.copied')) });
  if (hostToken(room)) entries.push({ action: 'host-link', glyph: 'crown', label: t('people.hostLink'), note: t('people.hostLink.note'), run: () => void app.meetings.copyHostLink() });
  const encrypted = encryptsViewerLink(app.state);
  if (encrypted || hostToken(room)) {
    entries.push({ action: 'watch-link', glyph: 'broadcast', label: t('people.watch'), note: t(encrypted ? 'viewerLink.note' : 'people.watch.note'), run: () => void app.meetings.copyWatchLink() });
  }
  if (hostToken(room)) entries.push({ action: 'reset-links', glyph: 'remove', label: t('links.reset'), note: t('links.reset.note'), run: () => app.meetings.askToResetLinks() });
  return entries;
}

interface Row { element: HTMLElement; update(s: State, row: ParticipantRow): void }

function createRow(app: App, row: ParticipantRow): Row {
  if (row.kind === 'person' || row.kind === 'telephone') return person(app, row);
  if (row.kind === 'viewers' && isViewerLinkId(row.id)) return viewerLinkRow(app, row.id);
  return row.kind === 'viewers' && !row.keyHolder ? viewers(app, row) : connector(app, row, row.kind);
}

// What the node or a member could use to pass one participant off as another.
function describeName(s: State, { id, name, keyHolder }: ParticipantRow): (Text | false)[] {
  if (!keyHolder || id === s.me) return [];
  const own = participantRows(s).find((row) => row.id === s.me)?.name ?? s.name;
  const joinedAs = chooseName(keyHolder.name);
  return [
    [own, t('meeting.you', { name: own })].some((other) => looksAlike(name, other)) && t('holder.sameName'),
    keyHolder.identity?.state !== 'verified' && joinedAs !== '' && joinedAs !== name && t('e2ee.member.renamed', { name: joinedAs }),
  ];
}

function person(app: App, first: ParticipantRow): Row {
  const { id } = first;
  const name = titleOfRow(first);
  const telephone = first.kind === 'telephone';
  const title = h('bdi', { class: 'person-name' }, name);
  const badge = new IdentityBadge();
  const account = h('bdi', { class: 'person-account' });
  const notes = h('span', { class: 'person-notes' });
  const hand = h('span', { class: 'person-hand', role: 'img', label: t('meeting.hand'), title: t('meeting.hand') }, icon('hand'));
  const mute = h('button', { class: 'plain', type: 'button', data: { action: 'mute' }, on: { click: () => void app.muteOther(id) } }, icon('mic'));
  const sound = h('span', { class: 'person-mic' });
  const more = h('button', { class: 'plain', type: 'button', label: t('person.more', { name }), data: { action: 'person' } }, icon('more'));
  const line = h('div', { class: 'person' },
    telephone ? phoneAvatar() : avatar(name), h('div', { class: 'person-words' }, h('span', { class: 'person-title' }, title, badge.element), account, notes),
    hand, mute, sound, more, menuFor(more, name, () => personEntries(app, id)));
  const ask = question(app, id, t('person.remove'), t('people.remove.ask', { name }), t('people.remove.yes'));
  let drawn = '';
  return {
    element: h('li', { data: { participant: id } }, line, ask.element),
    update(s, row) {
      const p = row.entry;
      const self = id === s.me;
      const muted = self ? !s.own.microphone.on : (p?.tracks.find((track) => track.source === 'microphone')?.muted ?? true);
      const identity = identityOf(s, id);
      const said = [
        identity?.mismatch,
        ...describeName(s, row),
        p?.role === 'host' && t('meeting.host'),
        p?.role === 'captioner' && t('captions.title'),
        ...(row.keyHolder ? describeConnector(row.keyHolder) : [telephone && t('phone.caller')]),
        !identity && !telephone && p && isOutside(s, p) && (p.domain || t('people.guest')),
        !identity?.email.endsWith(`@${identity.organization}`) && identity?.organization,
        p?.spotlight && t('meeting.spotlight'),
        p && !p.connected && !self && t('meeting.away'),
        p?.withheld && t(self ? 'consent.withheld.self' : 'consent.withheld'),
        p?.tracks.some((track) => track.source === 'screen') && t('people.sharing'),
      ].filter((note) => note).join(' · ');
      setText(title, self ? t('meeting.you', { name }) : name);
      setText(notes, raw(said));
      notes.hidden = said === '';
      badge.update(identity);
      setText(account, raw(identity?.email ?? ''));
      account.hidden = !identity?.email;
      hand.hidden = !p?.hand;
      line.classList.toggle('speaking', s.speaker === id && !muted);
      const mayMute = s.role === 'host' && !self && !muted;
      mute.hidden = !mayMute;
      sound.hidden = mayMute || !p;
      setAttribute(mute, 'aria-label', t('people.mute', { name }));
      setAttribute(mute, 'title', t('people.mute', { name }));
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

function connector(app: App, { id }: ParticipantRow, kind: ConnectorKind): Row {
  const mark = h('span', { class: 'avatar broadcast' }, icon(connectorKinds[kind].glyph));
  mark.setAttribute('aria-hidden', 'true');
  const title = t(connectorKinds[kind].title);
  const notes = h('span', { class: 'person-notes' });
  const more = h('button', { class: 'plain', type: 'button', label: t('person.more', { name: title }), data: { action: 'person' } }, icon('more'));
  const words = h('div', { class: 'person-words' }, h('span', { class: 'person-name' }, title), notes);
  const ask = question(app, id, t('person.remove'), t('people.remove.ask', { name: title }), t('people.remove.yes'));
  return {
    element: h('li', { data: { participant: id } }, h('div', { class: 'person' }, mark, words, more, menuFor(more, title, () => personEntries(app, id))), ask.element),
    update(s, { keyHolder }) {
      setText(notes, raw(keyHolder ? describeConnector(keyHolder).join(' · ') : ''));
      ask.update(s);
    },
  };
}

// The viewers of an unencrypted broadcast, or an unencrypted stream out.
function viewers(app: App, row: ParticipantRow): Row {
  const { id } = row;
  const destination = destinationOf(row);
  const mark = h('span', { class: 'avatar broadcast' }, icon('broadcast'));
  mark.setAttribute('aria-hidden', 'true');
  const end = t('people.broadcast.end');
  const stop = h('button', { class: 'plain', type: 'button', label: end, title: end, data: { action: 'remove' }, on: { click: () => app.confirm(id) } }, icon('close'));
  const ask = question(app, id, end, t(destination ? 'stream.end.ask' : 'people.broadcast.ask'), end);
  return {
    element: h('li', { data: { participant: id } },
      h('div', { class: 'person' }, mark,
        h('div', { class: 'person-words' },
          h('span', { class: 'person-name' }, t('people.broadcast')), h('span', { class: 'person-notes' }, destination ? t('stream.live', { name: destination }) : t('people.broadcast.note'))),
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
