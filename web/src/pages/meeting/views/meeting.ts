// The meeting: stage, panel, bar, and what is wrong at the moment.

import type { App } from '../app';
import { errorText, raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { destinationOf, participantRows } from '../../../lib/meeting/rows';
import { isOutside } from '../../../lib/meeting/state';
import type { State } from '../../../lib/meeting/state';
import { hasViewerLink } from '../viewerlink';
import { airView } from './air';
import { breakoutStrip } from './breakouts';
import { chatView } from './chat';
import { withheldStrip } from './consent';
import { controlsView } from './controls';
import { knockStrip } from './door';
import { h, setText } from '../../../ui/dom';
import { encryptionStrip, lockButton } from './encryption';
import { describeUnencryptedWait } from './guard';
import { icon } from '../../../ui/icons';
import { keyHolderMarks } from './keyholders';
import { peopleView } from './people';
import { stageView } from './stage';
import { unrecordedStrip } from './unrecorded';
import { drawIsolated } from '../../../ui/view';
import type { View } from '../../../ui/view';

export function meetingView(app: App): View {
  const stage = stageView(app);
  const controls = controlsView(app, stage);
  const bannerText = h('span');
  const banner = h('div', { class: 'banner', role: 'status', live: 'polite', hidden: true }, h('i', { class: 'spinner' }), bannerText);
  // The region is there from the beginning, or what appears in it would not be read out.
  const recordingMark = h('span', { class: 'recording-mark', hidden: true }, h('i', { class: 'recording-dot' }), h('span', {}, t('meeting.recording')));
  recordingMark.setAttribute('aria-hidden', 'true');
  const recordingSaid = h('span', { class: 'said' });
  const broadcastText = h('span');
  const broadcastMark = h('span', { class: 'recording-mark broadcast', hidden: true }, icon('broadcast'), broadcastText);
  broadcastMark.setAttribute('aria-hidden', 'true');
  const outsideCount = h('span');
  const outsideMark = h('span', { class: 'recording-mark outside', hidden: true }, icon('globe'), outsideCount);
  outsideMark.setAttribute('aria-hidden', 'true');
  const lock = lockButton(app);
  const holders = keyHolderMarks(app);
  const protection = encryptionStrip(app);
  const withheld = withheldStrip(app);
  const recording = h('div', { class: 'recording', role: 'status', live: 'polite' },
    h('div', { class: 'marks' }, lock.element, holders.element, recordingMark, broadcastMark, outsideMark), recordingSaid);
  const sharing = h('div', { class: 'strip', hidden: true }, icon('screen'), h('span', {}, t('meeting.sharing')),
    h('button', { class: 'button small', type: 'button', on: { click: () => void app.set('screen', false) } }, t('control.share.stop')));
  const sound = h('div', { class: 'strip', hidden: true }, icon('sound'), h('span', {}, t('meeting.sound.blocked')),
    h('button', { class: 'button small primary', type: 'button', data: { action: 'sound' }, on: { click: () => app.soundOn() } }, t('meeting.sound.on')));
  const knocks = knockStrip(app);
  const unrecorded = unrecordedStrip();
  const away = breakoutStrip(app);
  const air = airView();
  const side = h('div', { class: 'side' });
  const element = h('div', { class: 'meeting' },
    h('main', { class: 'meeting-main' },
      recording,
      h('div', { class: 'strips' }, banner, knocks.element, protection.element, withheld.element, unrecorded.element, away.element, sharing, sound),
      stage.element, air.element),
    side, controls.element);
  let panel: { kind: State['panel']; view: View } | null = null;

  const showPanel = (s: State) => {
    if ((panel?.kind ?? '') === s.panel) return;
    const within = side.contains(document.activeElement) ? panel?.kind : undefined;
    panel?.view.close?.();
    panel = s.panel === '' ? null : { kind: s.panel, view: s.panel === 'chat' ? chatView(app) : peopleView(app) };
    side.replaceChildren(...(panel ? [panel.view.element] : []));
    element.classList.toggle('with-panel', panel !== null);
    // The keyboard goes into what opened, and back to its button when it closes.
    if (s.panel === 'chat') side.querySelector('textarea')?.focus();
    else if (s.panel === 'people') side.querySelector<HTMLElement>('header button')?.focus({ focusVisible: false } as FocusOptions);
    else if (within) controls.element.querySelector<HTMLElement>(`[data-action="${within}"]`)?.focus();
  };

  const drawMarks = (s: State) => {
    const trouble = troubleOf(s);
    banner.hidden = trouble === null;
    if (trouble) setText(bannerText, trouble);
    banner.classList.toggle('calm', s.link === 'open' && s.media === 'connecting');
    element.classList.toggle('troubled', s.link === 'rejoining' || s.link === 'closing' || s.media === 'interrupted');
    recordingMark.hidden = !s.recording.active;
    const broadcast = participantRows(s).some((row) => row.kind === 'viewers');
    const destinations = participantRows(s).map(destinationOf).filter((name) => name).join(', ');
    const streaming = destinations !== '' && t('stream.live', { name: destinations });
    setText(broadcastText, raw([(hasViewerLink(s) || !streaming) && t('people.broadcast'), streaming].filter((text) => text).join(' · ')));
    broadcastMark.hidden = !broadcast && !streaming;
    const outside = s.people.filter((p) => isOutside(s, p)).length;
    outsideMark.hidden = outside === 0;
    setText(outsideCount, t('meeting.outside', { count: outside }));
    const said = [
      s.recording.active && t('meeting.recording.said'), broadcast && t('meeting.broadcast.said'), streaming, outside > 0 && t('meeting.outside.said'),
    ];
    setText(recordingSaid, raw(said.filter((x) => x !== false).join('. ')));
    sharing.hidden = !s.own.screen.on || s.own.screen.busy;
    sound.hidden = !s.soundBlocked;
  };

  return {
    element,
    update(s) {
      for (const view of [lock, protection, withheld, holders, { update: drawMarks }, knocks, unrecorded, away, air, { update: showPanel }]) drawIsolated(() => view.update(s));
      for (const view of [panel?.view, controls, stage]) drawIsolated(() => view?.update(s));
    },
    close() {
      controls.close?.();
      away.close?.();
      stage.close?.();
      panel?.view.close?.();
    },
  };
}

function troubleOf(s: State): Text | null {
  if (s.retryInSeconds) return t('link.busy', { seconds: s.retryInSeconds });
  switch (s.link) {
    case 'joining': return t('link.joining');
    case 'resuming': return t('link.resuming');
    case 'rejoining': return describeUnencryptedWait(s) ?? t('link.rejoining');
    case 'closing': return t('link.closing');
    case 'open': break;
  }
  switch (s.media) {
    case 'connecting': return t('link.connecting');
    case 'interrupted': return t('link.media');
    case 'blocked': return errorText('media').hint;
    case 'connected': return s.interruptedStream ? t('stream.interrupted', { name: s.interruptedStream }) : null;
  }
}
