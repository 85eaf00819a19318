// Meetings for later: when they are, how others hear of them, and which are still
// to come.

import { link } from '../../account/corner';
import type { App } from '../app';
import { describeSeries, period, raw, span, t } from '../../../ui/i18n';
import { timeInLink } from '../meetings';
import { linkOf, pathOf } from '../../../lib/route';
import { formatLocalTime } from '../schedule';
import { forgetPlan } from '../../../lib/settings';
import type { Plan, State } from '../../../lib/meeting/state';
import { describeDialIn } from '../telephone';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import { ownerField, problemBox } from '../../../ui/parts';
import type { View } from '../../../ui/view';

const lengths = [15, 30, 45, 60, 90, 120, 180] as const; // minutes
const usual = 60;
const hour = 3_600_000;
const recurrences = ['daily', 'weekdays', 'weekly', 'biweekly', 'monthly'] as const;
const usualSeriesDays = 91;
const maxDaysAhead = 399; // the server's limit is 400

const addDays = (at: number, days: number) => formatLocalTime(at + days * 24 * hour).slice(0, 10);

// What the server's general error codes mean in this dialog.
const scheduleProblems: Record<string, string> = { conflict: 'schedule_full', bad_request: 'schedule_invalid' };

export function scheduleView(app: App): View {
  const title = h('input', { class: 'input', id: 'plan-title', autocomplete: 'off', maxLength: 100, placeholder: t('plan.title.placeholder') });
  const day = h('input', { class: 'input', id: 'plan-day', type: 'date' });
  const time = h('input', { class: 'input', id: 'plan-time', type: 'time' });
  const length = h('select', { class: 'select', id: 'plan-length' }, ...lengths.map((n) => h('option', { value: String(n) }, span(n))));
  const field = (input: HTMLElement, label: ReturnType<typeof t>, shown = input) => h('div', { class: 'field' }, h('label', { for: input.id }, label), shown);
  const repeat = h('select', { class: 'select', id: 'plan-repeat', on: { change: () => showUntil() } },
    h('option', { value: '' }, t('plan.repeat.never')), ...recurrences.map((r) => h('option', { value: r }, t(`plan.repeat.${r}`))));
  const until = h('input', { class: 'input', id: 'plan-until', type: 'date' });
  const untilField = field(until, t('plan.until'));
  const repeatRow = h('div', { class: 'pair' }, field(repeat, t('plan.repeat'), h('span', { class: 'select-box bare' }, repeat)), untilField);
  const showUntil = () => {
    untilField.hidden = repeat.value === '';
    const suggested = addDays(Date.parse(`${day.value}T12:00`) || Date.now(), usualSeriesDays);
    if (repeat.value && !until.value) until.value = suggested < until.max ? suggested : until.max;
  };
  const colleagues = h('input', { id: 'plan-colleagues', type: 'checkbox' });
  const colleaguesRow = h('label', { class: 'check-row' }, colleagues, h('span', {}, t('door.colleagues')));
  const signInHelp = h('p', { class: 'help' }, t('plan.help.account'));
  const owner = ownerField('plan');
  const problem = problemBox();
  const make = h('button', { class: 'button primary', type: 'submit', data: { action: 'plan' } });
  const create = () => {
    const at = new Date(`${day.value}T${time.value}`).getTime();
    const signedIn = !repeatRow.hidden;
    const rule = signedIn ? recurrences.find((r) => r === repeat.value) : undefined;
    const wrong = Number.isNaN(at) ? 'plan.when.missing' : at < Date.now() ? 'plan.when.past' : signedIn && day.value > until.max ? 'plan.when.far' : '';
    for (const input of [day, time]) input.toggleAttribute('aria-invalid', wrong !== '');
    if (wrong) {
      problem.say(t(wrong));
      (day.value ? time : day).focus();
      return;
    }
    const wrongEnd = !rule ? '' : until.value <= day.value ? 'plan.until.early' : until.value > until.max ? 'plan.when.far' : '';
    until.toggleAttribute('aria-invalid', wrongEnd !== '');
    if (wrongEnd) {
      problem.say(t(wrongEnd));
      until.focus();
      return;
    }
    void app.meetings.schedule(title.value, at, Number(length.value), signedIn ? '' : owner.value(), rule ? { repeat: rule, repeatUntil: until.value } : null, colleagues.checked);
  };
  const form = h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); create(); } } },
    field(title, t('plan.title')),
    h('div', { class: 'when-row' }, field(day, t('plan.day')), field(time, t('plan.time')),
      field(length, t('plan.length'), h('span', { class: 'select-box bare' }, length))),
    repeatRow, colleaguesRow, owner.element, problem.element, make,
    h('p', { class: 'help' }, t('plan.help')), signInHelp);
  form.noValidate = true; // our own words, in the language of the page

  const done = h('div', { class: 'stack planned' });
  const said = h('span', { class: 'said', role: 'status' }); // there from the beginning, or it would not be read out
  const frame = dialog('schedule', t('plan.new'), () => app.dialog(''), said, form, done);
  const head = frame.element.querySelector('h2')!;
  let drawn: Plan | null = null;

  // The next full hour, which is seldom far from what is meant.
  const suggest = () => {
    const local = formatLocalTime(Math.ceil((Date.now() + hour / 2) / hour) * hour);
    [day.value, time.value] = [local.slice(0, 10), local.slice(11, 16)];
    length.value = String(usual);
    colleagues.checked = true;
    title.value = repeat.value = until.value = '';
    until.max = addDays(Date.now(), maxDaysAhead - 1);
    showUntil();
  };

  return {
    element: frame.element,
    update(s) {
      const open = s.dialog === 'schedule';
      const opens = open && !frame.element.open;
      if (opens) suggest();
      frame.show(open);
      if (opens && matchMedia('(hover: hover)').matches) title.focus(); // a keyboard on the screen would hide half of it
      owner.update(s);
      const { user, service } = app.account.state;
      repeatRow.hidden = colleaguesRow.hidden = user === null;
      signInHelp.hidden = user !== null || service !== 'there';
      if (open) problem.show(scheduleProblems[s.problem] ?? s.problem);
      make.disabled = s.busy !== '';
      setText(make, t(s.busy ? 'start.creating' : 'plan.do'));
      form.hidden = s.planned !== null;
      done.hidden = s.planned === null;
      if (drawn === s.planned) return;
      drawn = s.planned;
      setText(head, t(drawn ? 'plan.done' : 'plan.new'));
      setText(said, drawn ? t('plan.done') : raw(''));
      done.replaceChildren(...(drawn ? invitation(app, drawn) : []));
      done.querySelector('button')?.focus();
    },
  };
}

// What to do with a meeting that is there now.
function invitation(app: App, plan: Plan): HTMLElement[] {
  const file = h('a', { class: 'button', href: app.meetings.calendar(plan), download: '', data: { action: 'calendar' } }, icon('calendar'), h('span', {}, t('plan.calendar')));
  return [
    h('div', { class: 'plan-card' }, icon('calendar'),
      h('div', {}, h('h3', {}, raw(plan.title)), h('p', {}, period(plan)),
        plan.series ? h('p', { class: 'series' }, describeSeries(plan.series)) : null,
        h('p', { class: 'code' }, raw(linkOf(plan.room, timeInLink(plan)))),
        plan.code !== '' && h('p', { class: 'code' }, t('people.code', { code: plan.code })),
        ...describeDialIn(app.state.dialIn, plan.code).map((line) => h('p', { class: 'code' }, line)))),
    h('div', { class: 'pair' },
      h('button', { class: 'button primary', type: 'button', data: { action: 'copy-invitation' }, on: { click: () => void app.meetings.copyInvitation(plan) } }, icon('link'), h('span', {}, t('plan.copy'))),
      file),
    h('div', { class: 'host-link' },
      h('p', { class: 'help' }, t(plan.stored ? 'plan.host.account' : 'plan.host')),
      h('button', { class: 'button small', type: 'button', data: { action: 'copy-host-link' }, on: { click: () => void app.meetings.copyHostLink(plan.room) } }, t('people.hostLink')),
      h('button', { class: 'button small', type: 'button', data: { action: 'reset-links' }, on: { click: () => app.meetings.askToResetLinks(plan.room) } }, t('links.reset'))),
    ...(plan.stored ? [createOrganizerActions(app, plan)] : []),
  ];
}

// Cancelling closes the room for good, so it takes a second click.
function createOrganizerActions(app: App, plan: Plan): HTMLElement {
  const element = h('div', { class: 'host-link' });
  const askToConfirm = () => {
    const confirm = h('button', { class: 'button small danger', type: 'button', data: { action: 'cancel-confirm' }, on: { click: () => void app.meetings.cancel(plan.room) } }, t('plan.cancel.confirm'));
    const warning = h('p', { class: 'help warn', role: 'alert', tabIndex: -1 }, t(plan.series ? 'plan.cancel.series' : 'plan.cancel.single'));
    element.replaceChildren(warning, confirm);
    warning.focus();
  };
  const askForOrganizer = () => void import('./scheduletransfer').then((m) => m.showTransferForm(app, plan.room, element), () => app.problem('network'));
  element.append(h('div', { class: 'row' },
    h('button', { class: 'button small', type: 'button', data: { action: 'transfer' }, on: { click: askForOrganizer } }, t('plan.transfer')),
    h('button', { class: 'button small', type: 'button', data: { action: 'cancel' }, on: { click: askToConfirm } }, t('plan.cancel'))));
  return element;
}

/** On the start page: the upcoming meetings of the account and of this browser. */
export function plansView(app: App): View {
  const list = h('ul', { class: 'plans' });
  const element = h('section', { class: 'coming', hidden: true }, h('h2', { id: 'coming' }, t('plan.coming')), list);
  element.setAttribute('aria-labelledby', 'coming');
  let drawn = '';
  const row = (plan: Plan) => {
    const label = t(plan.stored ? 'plan.details' : 'plan.forget', { title: plan.title });
    const forget = () => {
      forgetPlan(plan.room);
      draw();
    };
    const showDetails = () => {
      app.dialog('schedule');
      app.store.dispatch({ type: 'planned', plan });
    };
    return h('li', { data: { room: plan.room } },
      link(app, pathOf(plan.room, timeInLink(plan)), 'plan', h('strong', {}, raw(plan.title)), h('span', {}, period(plan)),
        ...(plan.series ? [h('span', {}, describeSeries(plan.series))] : [])),
      h('button', { class: 'plain', type: 'button', label, title: label, data: { action: plan.stored ? 'details' : 'forget' }, on: { click: plan.stored ? showDetails : forget } },
        icon(plan.stored ? 'more' : 'close')));
  };
  const draw = (_?: State) => {
    const now = app.meetings.listUpcoming();
    if (drawn === JSON.stringify(now)) return;
    drawn = JSON.stringify(now);
    element.hidden = now.length === 0;
    list.replaceChildren(...now.map(row));
  };
  return { element, update: draw };
}
