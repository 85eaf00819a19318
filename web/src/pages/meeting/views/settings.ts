// The settings: devices, look, language, and which keys there are.

import type { App } from '../app';
import { raw, t } from '../../../ui/i18n';
import { blurred, canChooseSpeaker } from '../../../lib/meeting/media';
import { preference, remember } from '../../../lib/settings';
import { setTheme, theme } from '../../../ui/theme';
import type { Theme } from '../../../ui/theme';
import { dialog } from '../../../ui/dialog';
import { h } from '../../../ui/dom';
import { keys } from './keyboard';
import { choice, deviceChoice, languageChoice, speakerTest } from '../../../ui/parts';
import type { View } from '../../../ui/view';

export function settingsView(app: App): View {
  const devices = [deviceChoice(app, 'microphone', 'mic', 'settings'), deviceChoice(app, 'camera', 'camera', 'settings')];
  if (canChooseSpeaker()) devices.push(deviceChoice(app, 'speaker', 'sound', 'settings'));
  const names = Object.keys(keys) as (keyof typeof keys)[];
  const key = (cap: string, what: ReturnType<typeof t>) => h('div', {}, h('dt', {}, what), h('dd', {}, h('kbd', {}, raw(cap))));
  const themes: [Theme, ReturnType<typeof t>][] = [['', t('theme.auto')], ['light', t('theme.light')], ['dark', t('theme.dark')]];
  const name = h('input', { class: 'input', id: 'settings-name', autocomplete: 'name', maxLength: 64, on: { change: () => name.value.trim() && void app.rename(name.value) } });
  const blur = choice('blur', t('blur'), [['', t('settings.off')], ['on', t('settings.on')]], blurred() ? 'on' : '', (value) => void app.blur(value === 'on'));
  const frame = dialog('settings', t('settings.title'), () => app.dialog(''),
    h('div', { class: 'field' }, h('label', { for: 'settings-name' }, t('start.name')), name),
    h('section', {}, h('h3', {}, t('settings.devices')), ...devices.map((d) => d.element), h('div', {}, speakerTest(app)), blur),
    h('section', {}, h('h3', {}, t('settings.look')),
      choice<Theme>('theme', t('theme.title'), themes, theme(), setTheme),
      h('div', { class: 'field' }, h('span', { class: 'label' }, t('app.language')), languageChoice(app))),
    h('section', { class: 'keys-section' }, h('h3', {}, t('settings.keys')),
      h('dl', { class: 'keys' }, ...names.map((name) => key(keys[name] === ' ' ? t('key.space') : keys[name].toUpperCase(), t(`key.${name}`))),
        key(t('key.esc'), t('key.escape'))),
      choice('keys', t('settings.keys.use'), [['', t('settings.on')], ['off', t('settings.off')]], preference('keys'), (value) => remember('keys', value))));
  return {
    element: frame.element,
    update(s) {
      name.disabled = Boolean(s.application?.name);
      if (s.dialog === 'settings' && !frame.element.open) name.value = s.name;
      frame.show(s.dialog === 'settings');
      for (const d of devices) d.update(s);
      for (const input of blur.querySelectorAll('input')) input.checked = (input.value === 'on') === blurred(); // it is turned on and off elsewhere too
    },
  };
}
