// The dialog in which a host streams the meeting to a destination that the operator has allowed.

import { failureOf, post } from '../api';
import type { App } from '../app';
import { raw, t } from '../i18n';
import { hostToken } from '../settings';
import { dialog } from './dialog';
import { h, setText } from './dom';
import { problemBox } from './parts';
import type { View } from './view';

interface StreamStatus {
  destinations: { name: string; needsKey: boolean }[];
  stream?: {
    destination: string;
    state: 'starting' | 'live' | 'failed';
    reason?: 'refused' | 'destination' | 'ended' | 'no_ffmpeg' | 'error';
  };
}

const refreshMs = 1500;
let status: StreamStatus = { destinations: [] };

/** Whether the server has destinations, as far as it has told this browser. */
export const canStream = (): boolean => status.destinations.length > 0;

export function streamView(app: App): View {
  const destination = h('select', { class: 'select', id: 'stream-destination', on: { change: () => draw() } });
  const key = h('input', { class: 'input', id: 'stream-key', type: 'password', autocomplete: 'off', maxLength: 512 });
  const keyField = h('div', { class: 'field' }, h('label', { for: key.id }, t('stream.key')), key);
  const fields = h('div', { class: 'stack' },
    h('div', { class: 'field' }, h('label', { for: destination.id }, t('stream.destination')), h('span', { class: 'select-box bare' }, destination)), keyField);
  const state = h('p', { role: 'status', data: { stream: '' } });
  const problem = problemBox();
  const submit = h('button', { class: 'button primary', type: 'submit', data: { action: 'toggle-stream' } });
  const form = h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); void call(isActive() ? 'stop' : 'start'); } } },
    fields, state, problem.element, submit, h('p', { class: 'help' }, t('stream.help')));
  const frame = dialog('stream', t('stream.title'), () => app.dialog(''), form);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let generation = 0; // of the latest request; older responses are ignored
  let asked = false;

  const isActive = () => status.stream !== undefined && status.stream.state !== 'failed';
  const draw = () => {
    const { destinations, stream } = status;
    if (destination.options.length !== destinations.length) destination.replaceChildren(...destinations.map(({ name }) => h('option', { value: name }, raw(name))));
    key.required = destinations[destination.selectedIndex]?.needsKey === true && !isActive();
    keyField.hidden = !key.required;
    fields.hidden = isActive();
    state.hidden = !stream;
    state.dataset['stream'] = stream?.state ?? '';
    state.className = stream?.state === 'failed' ? 'help warn' : '';
    if (stream) setText(state, t(stream.state === 'failed' ? `stream.reason.${stream.reason ?? 'error'}` : `stream.${stream.state}`, { name: stream.destination }));
    setText(submit, t(isActive() ? 'stream.stop' : 'stream.start'));
  };
  const stop = () => {
    clearTimeout(timer);
    generation++;
  };
  const call = async (action: 'status' | 'start' | 'stop') => {
    stop();
    const own = generation;
    const target = action === 'start' && { destination: destination.value, key: key.required ? key.value.trim() : '' };
    submit.disabled = action !== 'status';
    if (submit.disabled) problem.show('');
    const result = await post<StreamStatus>(`/api/v1/stream/${action}`, { hostToken: hostToken(app.state.room), ...target }).catch((e: unknown) => failureOf(e).code);
    if (own !== generation) return;
    if (typeof result !== 'string') status = result;
    else if (result === 'conflict') problem.say(t('stream.conflict'));
    else if (submit.disabled) problem.show(result);
    submit.disabled = false;
    draw();
    if (frame.element.open) timer = setTimeout(() => void call('status'), refreshMs);
  };

  return {
    element: frame.element,
    close: stop,
    update(s) {
      const opens = s.dialog === 'stream' && !frame.element.open;
      frame.show(s.dialog === 'stream');
      if (opens || !asked && s.screen === 'meeting' && s.role === 'host' && hostToken(s.room)) {
        asked = true;
        void call('status');
      }
    },
  };
}
