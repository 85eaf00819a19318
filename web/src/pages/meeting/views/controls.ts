// The bar of the meeting. What a narrow screen has no room for moves into the
// menu at its end.

import type { App } from '../app';
import { clock, languageName, raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { blurred, canShareScreen } from '../../../lib/meeting/media';
import type { Device } from '../../../lib/meeting/media';
import { hostToken } from '../../../lib/hosttokens';
import { countParticipants } from '../../../lib/meeting/rows';
import { isAllowed } from '../../../lib/meeting/permissions';
import { captionLanguages } from '../../../lib/meeting/state';
import type { OwnSource, State } from '../../../lib/meeting/state';
import { canShowAside } from './aside';
import { hostEntries } from './door';
import { h, setAttribute, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { Icon } from '../../../ui/icons';
import { keys } from './keyboard';
import { askToLeave } from './leave';
import { menuFor } from '../../../ui/menu';
import type { Entry, Item } from '../../../ui/menu';
import { layoutEntries, selfEntries } from './person';
import { canStream } from './stream';
import type { View } from '../../../ui/view';

// What one says without a word. By their numbers: which they are is not text.
const emojis = ['\u{1f44d}', '\u{2764}\u{fe0f}', '\u{1f602}', '\u{1f62e}', '\u{1f44f}', '\u{1f389}'];

interface Button {
  element: HTMLButtonElement;
  /** pressed undefined: the button does something and keeps no state. */
  set(glyph: Icon, label: Text, options?: { pressed?: boolean; look?: string; badge?: Text; busy?: boolean }): void;
}

function button(action: string, key: string, click?: () => void): Button {
  const face = h('span', { class: 'control-face' });
  const name = h('span', { class: 'control-name' });
  const badge = h('span', { class: 'badge', hidden: true });
  const element = h('button', { class: 'control', type: 'button', data: { action }, on: click ? { click } : {} }, face, name, badge);
  if (key) element.setAttribute('aria-keyshortcuts', key);
  let drawn = '';
  return {
    element,
    set(glyph, label, { pressed, look = '', badge: count, busy = false } = {}) {
      const state = [glyph, label, pressed, look, count, busy].join('|');
      if (state === drawn) return;
      drawn = state;
      face.replaceChildren(icon(glyph));
      setText(name, label);
      setAttribute(element, 'title', key ? t('control.withKey', { label, key: key.toUpperCase() }) : label);
      setAttribute(element, 'aria-label', label);
      if (pressed !== undefined) setAttribute(element, 'aria-pressed', String(pressed));
      element.className = `control ${look}${busy ? ' busy' : ''}`;
      badge.hidden = !count;
      setText(badge, count ?? raw(''));
    },
  };
}

export function controlsView(app: App, stage: { aside(): void }): View {
  const own = (source: OwnSource) => () => app.toggle(source);
  const mic = button('microphone', keys.mic, own('microphone'));
  const camera = button('camera', keys.camera, own('camera'));
  const share = button('screen', keys.share, own('screen'));
  const hand = button('hand', keys.hand, () => app.toggleHand());
  const react = button('react', '');
  const chat = button('chat', keys.chat, () => app.panel('chat'));
  const people = button('people', keys.people, () => app.panel('people'));
  const copy = button('copy', keys.copy, () => void app.meetings.copyLink());
  const layout = button('layout', '');
  const more = button('more', '');
  const leave = button('leave', '', () => askToLeave(app));
  const micPair = withDevices(app, mic.element, 'microphone');
  const cameraPair = withDevices(app, camera.element, 'camera');
  const time = h('time', { class: 'controls-time' });

  const item = (action: string, glyph: Icon, label: Text, run: () => void): Item => ({ action, glyph, label, run });
  const faces = (): Entry => ({ row: emojis.map((emoji) => ({ action: 'emoji', label: raw(emoji), run: () => void app.react(emoji) })) });
  const reactMenu = menuFor(react.element, t('control.react'), () => [faces()]);
  // The buttons that this screen has no room for.
  const displaced = (): Entry[] => {
    const { own: { screen }, unread } = app.state;
    const raised = handOf(app.state);
    const list: [Button, Entry][] = [
      [react, faces()],
      [hand, item('hand', 'hand', t(raised ? 'control.hand.lower' : 'control.hand.raise'), () => app.toggleHand())],
      [share, item('screen', 'screen', t(screen.on ? 'control.share.stop' : 'control.share.start'), own('screen'))],
      [people, item('people', 'people', t('control.people'), () => app.panel('people'))],
      [chat, item('chat', 'chat', unread > 0 ? t('control.chat.unread', { count: unread }) : t('control.chat'), () => app.panel('chat'))],
      [copy, item('copy', 'link', t('control.copy'), () => void app.meetings.copyLink())],
    ];
    return list.filter(([b]) => !b.element.hidden && b.element.offsetParent === null).map(([, entry]) => entry);
  };
  const looks = () => [...layoutEntries(app, app.state), null, ...selfEntries(app, app.state)];
  const layoutMenu = menuFor(layout.element, t('look.title'), looks);
  const moreMenu = menuFor(more.element, t('control.more'), () => {
    const { role, canRecord, recording, recordingBusy } = app.state;
    const entries = displaced();
    if (entries.length > 0) entries.push(null);
    if (app.state.own.camera.on && app.state.devices.camera.length > 1) {
      entries.push(item('switch-camera', 'camera', t('control.camera.switch'), () => void app.switchCamera()));
    }
    if (layout.element.offsetParent === null) entries.push(item('layout', 'layout', t('look.title'), () => layoutMenu.showPopover()));
    if (canShowAside()) entries.push(item('aside', 'aside', t('control.aside'), () => stage.aside()));
    if (document.fullscreenEnabled) {
      const full = document.fullscreenElement !== null;
      entries.push(item('full', full ? 'shrink' : 'expand', t(full ? 'watch.shrink' : 'watch.expand'), () => void toggleFull()));
    }
    if (role === 'host' && canRecord && !recordingBusy && (recording.active || app.account.allows('recording'))) {
      // No key: to be recorded must not be a slip of a finger.
      entries.push(null, item('record', 'record', t(recording.active ? 'control.record.stop' : 'control.record.start'), () => void app.record(!recording.active)));
    }
    if (canRecord && (hostToken(app.state.room) || role === 'host' && app.account.state.user)) entries.push(item('recordings', 'play', t('recordings.title'), () => app.dialog('recordings')));
    if (role === 'host' && canStream() && hostToken(app.state.room)) entries.push(item('stream', 'broadcast', t('stream.title'), () => app.dialog('stream')));
    if (role === 'host') entries.push(null, ...hostEntries(app, app.state), item('breakouts', 'tiles', t('breakout.title'), () => app.dialog('breakouts')));
    const languages = captionLanguages(app.state);
    if (languages.length > 0 && isAllowed(app.state, 'subscribe')) {
      const { captionsIn } = app.state;
      const captions = (language: string, label: Text): Item => ({ action: `captions-${language}`, glyph: 'captions', label, checked: captionsIn === language, run: () => void app.captions(language) });
      entries.push(null, { head: t('captions.title') }, captions('', t('settings.off')), ...languages.map((l) => captions(l, languageName(l))));
    }
    entries.push(null, item('network', 'network', t('network.title'), () => app.dialog('network')),
      item('settings', 'settings', t('control.settings'), () => app.dialog('settings')));
    return entries;
  });

  // A click leaves the focus where it was: on a button that was clicked, the key that is held to speak would press it.
  const element = h('nav', { class: 'controls', label: t('control.bar'), on: { mousedown: (e) => e.preventDefault() } },
    h('div', { class: 'controls-side' }, time, copy.element),
    h('div', { class: 'controls-main' },
      micPair, cameraPair,
      share.element, hand.element, react.element, reactMenu, more.element, moreMenu, leave.element),
    h('div', { class: 'controls-side end' }, layout.element, layoutMenu, people.element, chat.element));

  const tick = () => setText(time, clock(new Date()));
  const ticking = setInterval(tick, 5000);
  tick();

  return {
    element,
    close: () => clearInterval(ticking),
    update(s: State) {
      const { microphone, camera: cam, screen } = s.own;
      micPair.hidden = !isAllowed(s, 'microphone');
      cameraPair.hidden = !isAllowed(s, 'camera');
      share.element.hidden = !canShareScreen() || !isAllowed(s, 'screen');
      react.element.hidden = !isAllowed(s, 'chat');
      chat.element.hidden = !isAllowed(s, 'readChat');
      copy.element.hidden = s.application !== null;
      mic.set(microphone.on ? 'mic' : 'micOff', t(microphone.on ? 'control.mic.mute' : 'control.mic.unmute'),
        { look: microphone.on ? '' : 'off', busy: microphone.busy });
      camera.set(cam.on ? 'camera' : 'cameraOff', t(cam.on ? 'control.camera.stop' : 'control.camera.start'),
        { look: cam.on ? '' : 'off', busy: cam.busy });
      share.set('screen', t(screen.on ? 'control.share.stop' : 'control.share.start'),
        { look: screen.on ? 'active' : '', busy: screen.busy });
      const raised = handOf(s);
      hand.set('hand', t(raised ? 'control.hand.lower' : 'control.hand.raise'), { look: raised ? 'active' : '' });
      react.set('smile', t('control.react'));
      const unread: { badge?: Text } = s.unread > 0 ? { badge: raw(s.unread > 99 ? '99+' : String(s.unread)) } : {};
      chat.set('chat', t('control.chat'), { pressed: s.panel === 'chat', ...unread });
      people.set('people', t('control.people'), { pressed: s.panel === 'people', badge: raw(String(countParticipants(s))) });
      setAttribute(chat.element, 'aria-label', s.unread > 0 ? t('control.chat.unread', { count: s.unread }) : t('control.chat'));
      setAttribute(people.element, 'aria-label', t('control.people.count', { count: countParticipants(s) }));
      copy.set('link', t('control.copy'));
      layout.set('layout', t('look.title'));
      more.set('more', t('control.more'), chat.element.offsetParent === null ? unread : {});
      leave.set('leave', t('control.leave'), { look: 'leave' });
    },
  };
}

function handOf(s: State): boolean {
  return s.people.some((p) => p.id === s.me && p.hand);
}

async function toggleFull(): Promise<void> {
  await (document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen()).catch(() => undefined);
}

// The button of a device with the choice among its like.
function withDevices(app: App, control: HTMLElement, kind: 'microphone' | 'camera'): HTMLElement {
  const label = t(kind === 'microphone' ? 'control.microphones' : 'control.cameras');
  const open = h('button', { class: 'control-choose', type: 'button', label, title: label, data: { action: `${kind}s` } }, icon('down'));
  const group = (of: 'microphone' | 'camera' | 'speaker'): Entry[] => {
    const used = app.deviceInUse(of);
    return [{ head: t(`device.${of}`) }, ...app.state.devices[of].map((d: Device, i): Item => ({
      action: `device-${of}`, checked: d.id === used,
      label: d.label ? raw(d.label) : t('device.unnamed', { kind: t(`device.${of}`), number: i + 1 }),
      run: () => void app.chooseDevice(of, d.id),
    }))];
  };
  const menu = menuFor(open, label, () => {
    const { devices } = app.state;
    const entries = group(kind);
    if (devices[kind].length === 0) entries.push({ head: t('device.none') });
    if (kind === 'microphone' && devices.speaker.length > 0) entries.push(null, ...group('speaker'));
    if (kind === 'camera') entries.push(null, { action: 'blur', glyph: 'blur', label: t('blur'), checked: blurred(), toggle: true, run: () => void app.blur(!blurred()) });
    entries.push(null, { action: 'settings', glyph: 'settings', label: t('control.settings'), run: () => app.dialog('settings') });
    return entries;
  });
  return h('div', { class: 'control-pair' }, control, open, menu);
}
