// The device controls of the settings and the preview.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Devices } from '../../../lib/meeting/media';
import { unlistedDevices } from '../../../lib/meeting/state';
import { preference } from '../../../lib/settings';
import { Button } from '../../../ui/components/button';
import { Checkbox, SelectField } from '../../../ui/components/fields';
import { t } from '../../../ui/i18n';
import type { App } from '../../app';
import type { ViewProps } from '../../viewprops';

const icons = { microphone: 'mic', camera: 'camera', speaker: 'sound' } as const;

export function DeviceSelect({ app, state, kind, idPrefix }: ViewProps & { kind: keyof Devices; idPrefix: string }): VNode {
  const [pendingId, setPendingId] = useState<string | null>(null); // selected, but not open yet
  const label = t(`device.${kind}`);
  const devices = state.devices[kind];
  const openId = kind === 'speaker' ? '' : app.media.device(kind);
  const options = devices.map((device, i): [string, string] => [device.id, device.label || t('device.unnamed', { kind: label, number: i + 1 })]);
  if (devices.length === 0) options.push(['', t(state.devices === unlistedDevices ? 'device.searching' : 'device.none')]);
  else if (!openId && !devices.some(({ id }) => id === 'default')) options.unshift(['', t('device.default')]);
  const wantedId = pendingId ?? (openId || preference(kind));
  const selected = options.find(([id]) => id === wantedId) ?? options[0];
  const selectDevice = (id: string): void => {
    setPendingId(id);
    void app.chooseDevice(kind, id).finally(() => setPendingId((latest) => (latest === id ? null : latest)));
  };
  return (
    <SelectField
      id={`${idPrefix}-${kind}`} name={kind} data-device={kind} label={label} icon={icons[kind]} disabled={devices.length === 0}
      options={options} value={selected?.[0] ?? ''} onChange={selectDevice}
    />
  );
}

export function NoiseSwitch({ app: { effects } }: { app: App }): VNode {
  return <Checkbox class="check-row" name="noise" label={t('noise')} value={effects.suppressesNoise} onChange={(on) => void effects.setNoiseSuppression(on)} />;
}

/** Plays a chime through the selected speaker. */
export function SpeakerTest({ app }: { app: App }): VNode {
  const [playing, setPlaying] = useState(false);
  const playChime = (): void => {
    setPlaying(true);
    void app.testSpeaker().finally(() => setPlaying(false));
  };
  return <Button small icon="play" action="test-speaker" disabled={playing} onClick={playChime}>{t(playing ? 'device.testing' : 'device.test')}</Button>;
}
