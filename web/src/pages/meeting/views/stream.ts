// The dialog in which a host streams the meeting to a destination that a streaming connector lists.

import { failureOf } from '../../../lib/api';
import type { App } from '../app';
import { refuseUnencrypted } from '../guard';
import { raw, t } from '../../../ui/i18n';
import type { Key, Text } from '../../../ui/i18n';
import { LiveStream, isStreamPresent, watchMs } from '../livestream';
import type { Destination, StreamStatus } from '../livestream';
import { sendWithHostToken } from '../../../lib/meeting/entry';
import { hostToken } from '../../../lib/hosttokens';
import type { State } from '../../../lib/meeting/state';
import { hasViewerLink } from '../viewerlink';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';
import { problemBox } from '../../../ui/parts';
import type { View } from '../../../ui/view';

const refreshMs = 1500;
let live: LiveStream | undefined;

/** Whether the server has destinations, as far as it has told this browser. */
export const canStream = (): boolean => (live?.status.destinations.length ?? 0) > 0;

type Protection = 'encrypted' | 'unencrypted' | 'fallback' | 'required' | 'zero-trust' | 'viewer-link';

const protectionNotes: Record<Protection, Key | null> = {
  encrypted: 'stream.help.encrypted', unencrypted: null, fallback: 'stream.unapproved', required: 'stream.unapproved.required', 'zero-trust': 'stream.zeroTrust',
  'viewer-link': 'viewerLink.blocks.stream',
};
const refusals: ReadonlySet<Protection> = new Set(['required', 'zero-trust', 'viewer-link']);

/** What a stream to a destination would mean for the meeting's encryption. */
function findProtection(s: State, destination: Destination | undefined): Protection {
  const { pin, mode, policy } = s.encryption;
  if (pin === 'zero-trust') return pin;
  if (pin === '' && (policy === 'off' || mode === 'unsupported')) return 'unencrypted';
  if (destination?.certified) return 'encrypted';
  return pin || (hasViewerLink(s) ? 'viewer-link' : 'fallback');
}

function describeStream({ state, reason, destination: name }: NonNullable<StreamStatus['stream']>, wasLive: boolean): Text {
  if (state === 'failed' && reason === 'destination' && wasLive) return t('stream.notResumed', { name });
  return t(state === 'failed' ? `stream.reason.${reason ?? 'error'}` : `stream.${state}`, { name });
}

const selectField = (label: Text, select: HTMLSelectElement) => h('div', { class: 'field' }, h('label', { for: select.id }, label), h('span', { class: 'select-box bare' }, select));

export function streamView(app: App): View {
  const destination = h('select', { class: 'select', id: 'stream-destination', on: { change: () => draw() } });
  const layout = h('select', { class: 'select', id: 'stream-layout' }, h('option', { value: 'grid' }, t('stream.layout.grid')), h('option', { value: 'speaker' }, t('stream.layout.speaker')));
  const key = h('input', { class: 'input', id: 'stream-key', type: 'password', autocomplete: 'off', maxLength: 512 });
  const keyField = h('div', { class: 'field' }, h('label', { for: key.id }, t('stream.key')), key);
  const note = h('p', { data: { protection: '' } });
  const fields = h('div', { class: 'stack' }, selectField(t('stream.destination'), destination), keyField, selectField(t('stream.layout'), layout), note);
  const state = h('p', { role: 'status', data: { stream: '' } });
  const problem = problemBox();
  const submit = h('button', { class: 'button primary', type: 'submit', data: { action: 'toggle-stream' } });
  const form = h('form', { class: 'stack', on: { submit: (e) => { e.preventDefault(); void toggle(); } } },
    fields, state, problem.element, submit, h('p', { class: 'help' }, t('stream.help')));
  const frame = dialog('stream', t('stream.title'), () => app.dialog(''), form);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let offered: readonly Destination[] = []; // as the list shows them
  let busy = false;
  let askedIn = '';
  let allowedViewers = false; // in a guarded room, for the stream's sake

  const restoreGuard = () => {
    if (allowedViewers) refuseUnencrypted(app.room, app.store, 'viewers').catch(() => undefined); // the session has ended
    allowedViewers = false;
  };

  const stream = live = new LiveStream({
    state: () => app.state,
    sendAsHost: (send) => sendWithHostToken(app.state.room, send),
    consent: (granted) => app.room.consentToStreaming(granted),
    seal: (participant, purpose, secret) => app.room.sealForConnector(participant, purpose, secret),
    changed() {
      draw();
      reportInterruption();
    },
    ended: restoreGuard,
    failed(why) {
      const text = why === 'failed' ? stream.status.stream && describeStream(stream.status.stream, stream.wasLive) : t(`stream.${why}`);
      if (text && !frame.element.open) app.notice(text, 'warn');
      else if (text && why !== 'failed') problem.say(text);
    },
  });

  const reportInterruption = () => app.store.dispatch({ type: 'interruptedStream', destination: app.state.role === 'host' ? stream.interrupted : '' });
  // Every host watches the stream, not only the one who has started it.
  const watcher = setInterval(() => {
    const { state: s } = app;
    const runs = isStreamPresent(s) || stream.status.stream?.state === 'starting';
    if (runs && !busy && s.screen === 'meeting' && s.role === 'host' && hostToken(s.room)) stream.refresh().catch(() => undefined); // the next one may succeed
    reportInterruption();
  }, watchMs);

  const isActive = () => stream.status.stream !== undefined && stream.status.stream.state !== 'failed';
  const draw = () => {
    const { destinations, stream: current } = stream.status;
    if (JSON.stringify(offered) !== JSON.stringify(destinations) && destinations.length > 0) {
      const chosen = destination.value;
      offered = destinations;
      destination.replaceChildren(...offered.map(({ name, label }) => h('option', { value: name }, raw(label ?? name))));
      destination.selectedIndex = Math.max(0, offered.findIndex(({ name }) => name === chosen));
    }
    const protection = findProtection(app.state, offered[destination.selectedIndex]);
    const noteKey = protectionNotes[protection];
    note.hidden = !noteKey;
    note.className = protection === 'encrypted' ? 'help' : 'help warn';
    note.dataset['protection'] = protection;
    if (noteKey) setText(note, t(noteKey));
    key.required = offered[destination.selectedIndex]?.needsKey === true && !isActive();
    keyField.hidden = !key.required;
    fields.hidden = isActive();
    state.hidden = !current;
    state.dataset['stream'] = current?.state ?? '';
    state.className = current?.state === 'failed' ? 'help warn' : '';
    if (current) setText(state, describeStream(current, stream.wasLive));
    submit.disabled = busy || !isActive() && refusals.has(protection);
    setText(submit, t(isActive() ? 'stream.stop' : 'stream.start'));
  };

  const start = async () => {
    const chosen = offered[destination.selectedIndex];
    if (!chosen) return;
    const protection = findProtection(app.state, chosen);
    const encrypted = protection === 'encrypted';
    const choice = { destination: chosen, key: key.required ? key.value.trim() : '', layout: layout.value === 'speaker' ? 'speaker' as const : 'grid' as const, encrypted };
    if (encrypted) return stream.start(choice);
    const { sendConsent } = app.room;
    if (!await sendConsent.confirmFallback('whep', undefined, protection === 'fallback' ? t('stream.unapproved') : '')) return;
    try {
      const { guard } = app.state;
      if (guard && !guard.viewers) {
        await app.room.ask('guard', { guard: { ...guard, viewers: true } });
        allowedViewers = true;
      }
      await stream.start(choice);
    } catch (e) {
      sendConsent.cancelFallback('whep');
      restoreGuard();
      throw e;
    }
  };
  const toggle = async () => {
    busy = true;
    problem.show('');
    draw();
    await (isActive() ? stream.stop() : start()).catch((e: unknown) => {
      const { code } = failureOf(e);
      if (code === 'conflict' || code === 'unavailable') problem.say(t(`stream.${code}`));
      else problem.show(code);
    });
    busy = false;
    draw();
  };
  const poll = async () => {
    if (!busy) await stream.refresh().catch(() => undefined); // the next one may succeed
    clearTimeout(timer);
    if (frame.element.open) timer = setTimeout(() => void poll(), refreshMs);
  };

  return {
    element: frame.element,
    close() {
      clearTimeout(timer);
      clearInterval(watcher);
      stream.close();
    },
    update(s) {
      const opens = s.dialog === 'stream' && !frame.element.open;
      frame.show(s.dialog === 'stream');
      const enters = askedIn !== s.me && s.screen === 'meeting' && s.role === 'host' && !!hostToken(s.room);
      if (enters) {
        askedIn = s.me;
        stream.restore();
      }
      if (opens || enters) void poll();
    },
  };
}
