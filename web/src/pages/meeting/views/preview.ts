// The page before the meeting: how one looks and sounds, under which name.

import { corner } from '../../account/corner';
import type { App } from '../app';
import { hostToken } from '../../../lib/hosttokens';
import { describeSeries, period, raw, t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import { blurred, browser, canChooseSpeaker, meter } from '../../../lib/meeting/media';
import { isAllowed } from '../../../lib/meeting/permissions';
import type { OwnSource, State } from '../../../lib/meeting/state';
import { h, setAttribute, setText } from '../../../ui/dom';
import { unencryptedWaitView } from './guard';
import { icon } from '../../../ui/icons';
import { avatar, deviceChoice, pageHead, problemBox, speakerTest } from '../../../ui/parts';
import { keepPortraitWhole, showTrack } from '../../../lib/meeting/picture';
import { roomEncryptionView } from './roomencryption';
import { dialInButton } from './telephone';
import type { View } from '../../../ui/view';

export function previewView(app: App): View {
  const video = h('video');
  video.muted = true;
  video.autoplay = true;
  video.playsInline = true;
  keepPortraitWhole(video);
  const face = h('div', { class: 'preview-face' });
  const says = h('p', { class: 'preview-says' });
  const mic = toggle(app, 'microphone');
  const camera = toggle(app, 'camera');
  const blur = h('button', { class: 'round', type: 'button', label: t('blur'), title: t('blur'), data: { action: 'blur' }, on: { click: () => void app.blur(!blurred()) } }, icon('blur'));
  const bar = h('i');
  const level = h('div', { class: 'level', title: t('pre.level') }, icon('mic'), h('span', {}, bar));
  const micChoice = deviceChoice(app, 'microphone', 'mic', 'preview');
  const cameraChoice = deviceChoice(app, 'camera', 'camera', 'preview');
  const devices = [micChoice, cameraChoice];
  if (canChooseSpeaker()) devices.push(deviceChoice(app, 'speaker', 'sound', 'preview'));
  const deviceProblem = problemBox(() => void app.retryDevices());
  const problem = problemBox();
  const name = h('input', {
    class: 'input', id: 'name', name: 'name', autocomplete: 'name', maxLength: 64,
    placeholder: t('start.name.placeholder'), value: app.state.name, on: { input: () => app.setName(name.value) },
  });
  const nameField = h('div', { class: 'field' }, h('label', { for: 'name' }, t('start.name')), name);
  const as = h('p', { class: 'join-as' });
  const join = h('button', { class: 'button primary large', type: 'submit', data: { action: 'join' } });

  const waits = h('span');
  const waiting = h('div', { class: 'waits', role: 'status', hidden: true }, h('i', { class: 'spinner' }), waits);
  const unencryptedWait = unencryptedWaitView(app);
  const giveUp = h('button', { class: 'button', type: 'button', data: { action: 'stop-waiting' }, hidden: true, on: { click: () => app.stopWaiting() } }, t('people.remove.no'));

  const encryption = roomEncryptionView(app, () => drawJoin(app.state));
  const drawJoin = (s: State) => setText(join, t(s.busy ? 'pre.joining' : encryption.isUnencrypted() ? 'consent.pre.join' : 'pre.join'));

  const submit = (e: Event) => {
    e.preventDefault();
    void app.join(encryption.wasSeenUnencrypted());
    if (app.state.problem === 'name') name.focus(); // once: from there on people go where they like
  };
  const code = h('p', { class: 'code' });
  const invite = h('button', { class: 'button', type: 'button', data: { action: 'copy' }, on: { click: () => void app.meetings.copyLink() } }, icon('link'), h('span', {}, t('people.invite')));
  const dialIn = dialInButton(app);
  const title = h('h2', { class: 'meeting-title' });
  const date = h('span');
  const series = h('span', { class: 'series' });
  const when = h('p', { class: 'when' }, icon('calendar'), h('span', {}, date, series));
  const resetLinks = h('button', { class: 'button small', type: 'button', data: { action: 'reset-links' }, on: { click: () => app.meetings.askToResetLinks() } }, t('links.reset'));
  const element = h('div', { class: 'page preview' },
    pageHead(app, corner(app)),
    h('main', { class: 'preview-body' },
      h('section', { class: 'preview-stage', label: t('pre.picture') }, video, face, says, level,
        h('div', { class: 'preview-buttons' }, mic.element, camera.element, blur)),
      h('form', { class: 'preview-card stack', on: { submit } },
        h('div', {},
          h('h1', {}, t('pre.title')),
          title, when, code),
        nameField, as,
        encryption.element, problem.element, waiting, unencryptedWait.element, join, giveUp,
        invite,
        dialIn.element, resetLinks),
      h('section', { class: 'preview-devices', label: t('settings.devices') },
        deviceProblem.element,
        h('div', { class: 'device-row' }, ...devices.map((d) => d.element)),
        canChooseSpeaker() && h('div', { class: 'row' }, speakerTest(app), h('span', { class: 'help' }, t('device.test.help'))))));

  let metered: MediaStreamTrack | null = null;
  let stopMeter = () => {};
  let faceOf: string | null = null;

  const listen = (s: State) => {
    const track = s.own.microphone.on && !s.own.microphone.busy ? app.media.track('microphone') : null;
    if (track === metered) return;
    stopMeter();
    stopMeter = () => {};
    metered = track;
    bar.style.setProperty('--level', '0');
    if (track) stopMeter = meter(track, (value) => bar.style.setProperty('--level', value.toFixed(2)));
  };

  return {
    element,
    update(s) {
      dialIn.update(s);
      resetLinks.hidden = !hostToken(s.room);
      setText(code, t('pre.room', { room: s.code || s.room }));
      const time = s.scheduled ?? s.when;
      title.hidden = s.scheduled === null;
      setText(title, raw(s.scheduled?.title ?? ''));
      when.hidden = time === null;
      setText(date, time ? period(time) : raw(''));
      setText(series, s.scheduled?.series ? describeSeries(s.scheduled.series) : raw(''));
      const track = s.own.camera.on && !s.own.camera.busy ? app.media.track('camera') : null;
      showTrack(video, track);
      video.classList.toggle('mirror', !app.media.usesRearCamera());
      face.hidden = track !== null;
      if (faceOf !== s.name) {
        faceOf = s.name;
        face.replaceChildren(avatar(s.name));
      }
      says.hidden = track !== null;
      nameField.hidden = app.account.state.user !== null || Boolean(s.application?.name);
      as.hidden = !nameField.hidden;
      setText(as, t('account.as', { name: s.name }));
      setText(says, t(!isAllowed(s, 'camera') ? 'application.noCamera' : s.own.camera.busy ? 'pre.camera.starting' : s.own.camera.problem ? 'pre.camera.none' : 'pre.camera.off'));
      mic.update(s);
      camera.update(s);
      setAttribute(blur, 'aria-pressed', String(blurred()));
      level.classList.toggle('off', !s.own.microphone.on);
      listen(s);
      for (const d of devices) d.update(s);
      for (const part of [mic.element, level, micChoice.element]) part.hidden = !isAllowed(s, 'microphone');
      for (const part of [camera.element, blur, cameraChoice.element]) part.hidden = !isAllowed(s, 'camera');
      invite.hidden = code.hidden = s.application !== null;

      const failed = (['microphone', 'camera'] as const).find((source) => s.own[source].problem);
      const why = failed ? s.own[failed].problem : '';
      if (!failed || !why) deviceProblem.say(null);
      else if (why === 'insecure') deviceProblem.show('insecure');
      else deviceProblem.say(t(`device.${why}.${failed}` as Key), why === 'denied' ? t(`device.denied.${browser()}`) : t(`device.${why}.hint` as Key));

      if (name.value !== s.name) name.value = s.name;
      if (s.problem === 'name') problem.say(t('pre.name.missing'));
      else problem.show(s.problem);
      waiting.hidden = s.lobby === '' && s.retryInSeconds === 0;
      unencryptedWait.update(s);
      join.hidden = !waiting.hidden;
      giveUp.hidden = !join.hidden;
      if (s.lobby && s.unencryptedWait === 'host') waiting.hidden = true; // the decision is this user's own
      setText(waits, s.retryInSeconds ? t('link.busy', { seconds: s.retryInSeconds }) : t(s.lobby === 'hosted' ? 'pre.waiting.hosted' : 'pre.waiting'));
      join.disabled = s.busy !== '';
      drawJoin(s);
    },
    close() {
      encryption.close();
      stopMeter();
      video.srcObject = null;
    },
  };
}

function toggle(app: App, source: Exclude<OwnSource, 'screen'>): { element: HTMLElement; update(s: State): void } {
  const element = h('button', { class: 'round', type: 'button', data: { action: source }, on: { click: () => app.toggle(source) } });
  let drawn = '';
  return {
    element,
    update(s) {
      const { on, busy } = s.own[source];
      const state = `${on} ${busy}`;
      if (drawn === state) return;
      drawn = state;
      element.classList.toggle('off', !on);
      element.classList.toggle('busy', busy);
      const label = source === 'microphone'
        ? t(on ? 'control.mic.mute' : 'control.mic.unmute') : t(on ? 'control.camera.stop' : 'control.camera.start');
      setAttribute(element, 'aria-label', label);
      setAttribute(element, 'title', label);
      element.replaceChildren(icon(source === 'microphone' ? (on ? 'mic' : 'micOff') : (on ? 'camera' : 'cameraOff')));
    },
  };
}
