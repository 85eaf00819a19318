// A host's choices when leaving while others are present: hand over the role, or end the meeting.

import type { App } from '../app';
import { failureOf } from '../../../lib/api';
import { t } from '../../../ui/i18n';
import { seats } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import { describeAffiliation } from '../waitingroom/affiliation';
import { dialog } from '../../../ui/dialog';
import { h } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';
import type { View } from '../../../ui/view';

const listOthers = (s: State) => seats(s).filter((p) => p.id !== s.me);

/** Leaves at once, or opens the dialog for a host who would leave others behind. */
export function askToLeave(app: App): void {
  const { role, breakouts, knocks, people } = app.state;
  if (role === 'host' && (people.length > 1 || knocks.length > 0 || breakouts.rooms.length > 0)) app.dialog('leave');
  else app.leave();
}

export function leaveDialog(app: App): View {
  let chosen: string | null = null; // null until the host selects an option
  const successor = h('select', { class: 'select', id: 'leave-successor', on: { change: () => { chosen = successor.value; } } });
  const field = h('div', { class: 'field' }, h('label', { for: successor.id }, t('leave.successor')), h('span', { class: 'select-box bare' }, successor));
  const problem = problemBox();
  const run = (action: Promise<void>) => action.catch((e: unknown) => app.state.screen === 'meeting' && problem.show(failureOf(e).problem));
  const handOverAndLeave = async () => {
    if (!field.hidden && successor.value && app.state.link === 'open') await app.room.moderate('make-host', successor.value);
    app.leave();
  };
  const leave = h('button', { class: 'button primary', type: 'button', autofocus: true, data: { action: 'leave-confirm' }, on: { click: () => void run(handOverAndLeave()) } }, t('leave.do'));
  const end = h('button', { class: 'button danger', type: 'button', data: { action: 'end' }, on: { click: () => void run(app.room.end()) } }, t('leave.end'));
  const frame = dialog('leave', t('leave.title'), () => app.dialog(''),
    h('div', { class: 'stack' }, field, problem.element, h('div', { class: 'pair' }, leave, end), h('p', { class: 'help' }, t('leave.end.help'))));
  let drawn = '';

  return {
    element: frame.element,
    update(s) {
      const open = s.dialog === 'leave';
      if (open && !frame.element.open) problem.say(null);
      const others = open ? listOthers(s) : [];
      if (!open) chosen = null;
      const candidates = others.some((p) => p.role === 'host') || s.role !== 'host' ? [] : others.filter((p) => p.role === 'participant' && p.connected && !p.telephone && !p.connector);
      const key = JSON.stringify(candidates.map((p) => [p.id, p.name]));
      if (key !== drawn) {
        drawn = key;
        // The affiliation comes first, where a long name cannot hide it.
        const options = candidates.map((p) => h('option', { value: p.id }, t('leave.candidate', { kind: describeAffiliation(p), name: p.name })));
        successor.replaceChildren(...options, h('option', { value: '' }, t('leave.nobody')));
        // The default is the colleague who has been present longest.
        successor.value = candidates.find((p) => chosen === null ? p.colleague : p.id === chosen)?.id ?? '';
      }
      field.hidden = candidates.length === 0;
      end.disabled = s.role !== 'host';
      frame.show(open);
    },
  };
}
