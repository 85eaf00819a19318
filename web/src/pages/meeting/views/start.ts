// The first page: a name, a meeting of one's own, now or later, or the link of another's.

import { corner, link as pageLink } from '../../account/corner';
import type { App } from '../app';
import { applianceOrigin, isForeignLink } from '../../../lib/appliance';
import { t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import { h, setText } from '../../../ui/dom';
import { drawing, icon } from '../../../ui/icons';
import type { Icon } from '../../../ui/icons';
import { ownerField, pageHead, problemBox } from '../../../ui/parts';
import { recordingsButton } from './recordings';
import { plansView } from './schedule';
import type { View } from '../../../ui/view';

export function startView(app: App): View {
  const name = h('input', {
    class: 'input', id: 'name', name: 'name', autocomplete: 'name', maxLength: 64,
    placeholder: t('start.name.placeholder'), value: app.state.name, on: { input: () => app.setName(name.value) },
  });
  const nameField = h('div', { class: 'field' }, h('label', { for: 'name' }, t('start.name')), name);
  const owner = ownerField('start');
  const create = h('button', { class: 'button primary large', type: 'submit', data: { action: 'new' } });
  const later = h('button', { class: 'button', type: 'button', data: { action: 'schedule' }, on: { click: () => app.dialog('schedule') } }, icon('calendar'), h('span', {}, t('start.later')));
  const mine = h('button', { class: 'button', type: 'button', data: { action: 'personal' }, on: { click: () => void app.meetings.start('', true) } }, icon('home'), h('span', {}, t('start.mine')));
  const messages = pageLink(app, '/messages', 'button', icon('chat'), h('span', {}, t('start.messages')));
  const restricted = h('p', { class: 'help', hidden: true, data: { feature: 'meetings' } }, t('policy.noMeetings'));
  const problem = problemBox();
  const link = h('input', {
    class: 'input', id: 'link', autocomplete: 'off', placeholder: t('start.link.placeholder'),
    label: t('start.link'), on: { input: () => setBad(false) },
  });
  const bad = h('p', { class: 'help warn', role: 'alert', hidden: true }, t('start.link.bad'));
  const setBad = (is: boolean) => {
    if (is) setText(bad, isForeignLink(link.value) ? t('start.link.foreign', { host: new URL(applianceOrigin()).host }) : t('start.link.bad'));
    bad.hidden = !is;
    link.toggleAttribute('aria-invalid', is);
  };

  const recordings = recordingsButton(app);
  const coming = plansView(app);
  const point = (glyph: Icon, key: Key) => h('li', {}, icon(glyph), h('span', {}, t(key)));
  const points = h('ul', { class: 'points' }, point('link', 'start.point.link'), point('home', 'start.point.yours'), point('sound', 'start.point.clear'));

  const element = h('div', { class: 'page start' },
    pageHead(app, corner(app)),
    h('main', { class: 'start-body' },
      h('section', { class: 'start-words' },
        h('h1', {}, t('app.tagline')),
        h('p', { class: 'lead' }, t('app.lead')),
        h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); void app.meetings.start(owner.value()); } } },
          nameField, owner.element, restricted, create, h('div', { class: 'pair' }, later, mine), messages, recordings.element, problem.element),
        h('p', { class: 'divider' }, t('start.or')),
        h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); setBad(!app.meetings.goTo(link.value)); } } },
          h('div', { class: 'join-row' }, link, h('button', { class: 'button', type: 'submit', data: { action: 'go' } }, t('start.join'))),
          bad)),
      h('aside', { class: 'start-art' }, art(), coming.element, points)));

  return {
    element,
    update(s) {
      nameField.hidden = app.account.state.user !== null; // the account has one
      create.hidden = later.hidden = !app.account.allows('meetings');
      mine.hidden = !nameField.hidden || create.hidden;
      messages.hidden = !nameField.hidden || !app.account.allows('messaging');
      restricted.hidden = !create.hidden;
      owner.update(s);
      coming.update(s);
      recordings.update(s);
      points.hidden = !coming.element.hidden; // who comes back knows them
      if (name.value !== s.name) name.value = s.name;
      create.disabled = s.busy !== '';
      create.replaceChildren(icon('plus'), h('span', {}, t(s.busy ? 'start.creating' : 'start.new')));
      problem.show(s.problem);
    },
  };
}

// A meeting in miniature.
function art(): HTMLElement {
  const scene = h('div', { class: 'art-scene' }, ...people.map(([hue, skin, hair], i) => {
    const tile = h('span', { class: `art-tile art-${i}` }, figure(i % 2 === 1), h('i'));
    for (const [name, value] of Object.entries({ hue, skin, hair })) tile.style.setProperty(`--${name}`, value);
    return tile;
  }));
  scene.setAttribute('aria-hidden', 'true');
  return scene;
}

const people = [['210', '#e3ab86', '#2c2a33'], ['35', '#8d5a3b', '#211a18'], ['150', '#f0c3a0', '#8a4b2a'], ['290', '#c98a62', '#3a2c28']] as const;

// Head and shoulders, with long hair or short.
function figure(long: boolean): SVGSVGElement {
  return drawing('0 0 120 90', [
    ['path', { d: long ? 'M38 74V42a22 22 0 0 1 44 0v32Z' : 'M39 40a21 21 0 0 1 42 0v6H39Z', class: 'art-hair' }],
    ['path', { d: 'M18 92c2-20 18-27 42-27s40 7 42 27Z', class: 'art-body' }],
    ['path', { d: 'M53 56h14v12a7 7 0 0 1-14 0Z', class: 'art-neck' }],
    ['ellipse', { cx: '60', cy: '44', rx: '16', ry: '19', class: 'art-skin' }],
    ['path', { d: long ? 'M43 42c2-12 9-17 17-17s15 5 17 17c-9-1-13-4-17-9-4 5-8 8-17 9Z' : 'M43 38c1-11 8-16 17-16s16 5 17 16c-8-1-12-3-15-7-4 5-11 7-19 7Z', class: 'art-hair' }],
  ]);
}
