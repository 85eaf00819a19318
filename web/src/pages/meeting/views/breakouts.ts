// Breakout rooms: where one is and for how long, and what a host makes of them.

import type { App } from '../app';
import { duration, raw, span, t } from '../../../ui/i18n';
import { evenly, isPerson, seats } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import type { Breakout } from '../../../lib/wire';
import { dialog } from '../../../ui/dialog';
import { h, setChildren, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { View } from '../../../ui/view';

const mostRooms = 50;
const mostInOne = 64; // who are sent there at once
const minuteChoices = [5, 10, 15, 20, 30, 0] as const; // 0: until they are called back
const warningSeconds = 60;
const togetherBest = 4; // people who get to speak

/** Above the stage, for whoever is not in the main room, and for hosts while there are others. */
export function breakoutStrip(app: App): View {
  const words = h('span');
  const left = h('time', { class: 'strip-time' });
  const back = h('button', { class: 'button small', type: 'button', data: { action: 'back' }, on: { click: () => void app.move('') } }, t('breakout.back'));
  const manage = h('button', { class: 'button small', type: 'button', data: { action: 'breakouts' }, on: { click: () => app.dialog('breakouts') } }, t('breakout.title'));
  const element = h('div', { class: 'strip', hidden: true }, icon('tiles'), words, left, back, manage);
  const tick = () => {
    const { endsAt } = app.state.breakouts;
    left.hidden = endsAt === 0;
    if (endsAt > 0) setText(left, duration(Math.max(0, endsAt - Date.now())));
  };
  const ticking = setInterval(tick, 1000);
  return {
    element,
    close: () => clearInterval(ticking),
    update({ breakout, breakouts, role }) {
      const here = breakouts.rooms.find((room) => room.id === breakout);
      element.hidden = here === undefined && (role !== 'host' || breakouts.rooms.length === 0);
      back.hidden = here === undefined;
      manage.hidden = role !== 'host';
      setText(words, here ? raw(here.name) : t('breakout.open', { count: breakouts.rooms.length }));
      tick();
    },
  };
}

export function breakoutsView(app: App): View {
  const count = h('input', { class: 'input', id: 'breakout-count', type: 'number' });
  count.min = '1';
  count.max = String(mostRooms);
  const minutes = h('select', { class: 'select', id: 'breakout-minutes' },
    ...minuteChoices.map((n) => h('option', { value: String(n) }, n ? span(n) : t('breakout.forever'))));
  minutes.value = '10';
  const open = () => {
    const { people, me } = app.state;
    const others = people.filter((p) => p.id !== me && isPerson(p)).map((p) => p.id);
    const rooms = Math.min(mostRooms, Math.max(1, Math.ceil(others.length / mostInOne), Math.floor(Number(count.value) || 1)));
    const plans = evenly(others, rooms).map((participants, i) => ({ name: t('breakout.name', { number: i + 1 }), participants }));
    void app.openBreakouts(plans, Number(minutes.value));
  };
  const plan = h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); open(); } } },
    h('p', { class: 'help' }, t('breakout.help')),
    h('div', { class: 'device-row' },
      h('div', { class: 'field' }, h('label', { for: 'breakout-count' }, t('breakout.count')), count),
      h('div', { class: 'field' }, h('label', { for: 'breakout-minutes' }, t('breakout.length')), h('span', { class: 'select-box' }, icon('clock'), minutes))),
    h('button', { class: 'button primary', type: 'submit', data: { action: 'open-breakouts' } }, t('breakout.start')));

  const list = h('ul', { class: 'breakouts' });
  const words = h('input', { class: 'input', label: t('breakout.announce'), placeholder: t('breakout.announce'), autocomplete: 'off' });
  const announce = h('form', {
    class: 'join-row', on: {
      submit: (e) => {
        e.preventDefault();
        if (words.value.trim()) void app.announce(words.value);
        words.value = '';
      },
    },
  }, words, h('button', { class: 'button', type: 'submit' }, t('chat.send')));
  const running = h('div', { class: 'stack' }, list, announce,
    h('div', { class: 'row' },
      h('button', { class: 'button', type: 'button', data: { action: 'end-soon' }, on: { click: () => void app.closeBreakouts(warningSeconds) } }, t('breakout.end.soon')),
      h('button', { class: 'button danger', type: 'button', data: { action: 'end-now' }, on: { click: () => void app.closeBreakouts() } }, t('breakout.end'))));
  const frame = dialog('breakouts', t('breakout.title'), () => app.dialog(''), plan, running);
  let drawn: unknown = null;

  const row = (s: State, room: Breakout) => h('li', { data: { room: room.id } },
    h('div', { class: 'person-words' },
      h('bdi', { class: 'person-name' }, raw(room.name)),
      h('span', { class: 'person-notes' }, room.members.length > 0 ? raw(room.members.map((m) => m.name).join(', ')) : t('breakout.empty'))),
    s.breakout !== room.id && h('button', { class: 'button small', type: 'button', data: { action: 'go-there' }, on: { click: () => void app.move(room.id) } }, t('breakout.join')));

  return {
    element: frame.element,
    update(s) {
      const open = s.dialog === 'breakouts';
      if (open && !frame.element.open) count.value = String(Math.max(2, Math.ceil(seats(s).length / togetherBest)));
      frame.show(open);
      const { rooms } = s.breakouts;
      plan.hidden = rooms.length > 0;
      running.hidden = rooms.length === 0;
      if (!open || drawn === s.breakouts) return;
      drawn = s.breakouts;
      setChildren(list, rooms.map((room) => row(s, room)));
    },
  };
}
