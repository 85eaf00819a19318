// The local camera and the microphone level, with the buttons that turn them on and off.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { meter } from '../../../lib/meeting/media';
import { isAllowed } from '../../../lib/meeting/permissions';
import { showTrack } from '../../../lib/meeting/picture';
import type { State } from '../../../lib/meeting/state';
import { Avatar } from '../../../ui/components/avatar';
import { IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';

const toggles = {
  microphone: { on: ['mic', 'control.mic.mute'], off: ['micOff', 'control.mic.unmute'] },
  camera: { on: ['camera', 'control.camera.stop'], off: ['cameraOff', 'control.camera.start'] },
} as const;

type Source = keyof typeof toggles;

export function SelfView({ app, state }: ViewProps): VNode {
  const findTrack = (source: Source) => (state.own[source].on && !state.own[source].busy ? app.media.track(source) : null);
  const camera = findTrack('camera');
  return (
    <section class="preview-stage" aria-label={t('pre.picture')}>
      <CameraVideo track={camera} mirrored={!app.media.usesRearCamera()} />
      {!camera && <div class="preview-face"><Avatar name={state.name} /></div>}
      {!camera && <p class="preview-says">{explainMissingVideo(state)}</p>}
      {isAllowed(state, 'microphone') && <LevelMeter track={findTrack('microphone')} muted={!state.own.microphone.on} />}
      <div class="preview-buttons">
        <SourceToggle app={app} state={state} source="microphone" />
        <SourceToggle app={app} state={state} source="camera" />
        {isAllowed(state, 'camera') && (
          <>
            <IconButton class="round" icon="blur" label={t('blur')} action="blur" aria-pressed={app.effects.background === 'blur'} onClick={() => app.effects.toggleBlur()} />
            <IconButton class="round" icon="background" label={t('background.title')} action="background" onClick={() => app.dialog('background')} />
          </>
        )}
      </div>
      {state.own.camera.on && state.devices.camera.length > 1 && (
        <IconButton class="round preview-flip" icon="flip" label={t('control.camera.switch')} action="flip-camera" onClick={() => void app.switchCamera()} />
      )}
    </section>
  );
}

export function explainMissingVideo(state: State): string {
  if (!isAllowed(state, 'camera')) return t('application.noCamera');
  const { busy, problem } = state.own.camera;
  return t(busy ? 'pre.camera.starting' : problem ? 'pre.camera.none' : 'pre.camera.off');
}

export function CameraVideo({ track, mirrored }: { track: MediaStreamTrack | null; mirrored: boolean }): VNode {
  const ref = useRef<HTMLVideoElement>(null);
  const [portrait, setPortrait] = useState(false); // portrait frames are not cropped
  useLayoutEffect(() => {
    const video = ref.current!;
    showTrack(video, track);
    return () => showTrack(video, null);
  }, [track]);
  return (
    <video
      ref={ref} class={`${mirrored ? 'mirror' : ''} ${portrait ? 'portrait' : ''}`} muted autoplay playsInline
      onResize={({ currentTarget: { videoWidth, videoHeight } }) => setPortrait(videoHeight > 0 && videoHeight >= videoWidth)}
    />
  );
}

// The level changes with every animation frame, so it bypasses rendering.
function LevelMeter({ track, muted }: { track: MediaStreamTrack | null; muted: boolean }): VNode {
  const bar = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const showLevel = (level: number): void => bar.current?.style.setProperty('--level', level.toFixed(2));
    showLevel(0);
    return track ? meter(track, showLevel) : undefined;
  }, [track]);
  return <div class={muted ? 'level off' : 'level'} title={t('pre.level')}><Icon name="mic" /><span><i ref={bar} /></span></div>;
}

export function SourceToggle({ app, state, source }: ViewProps & { source: Source }): VNode | null {
  if (!isAllowed(state, source)) return null;
  const { on, busy } = state.own[source];
  const [icon, label] = toggles[source][on ? 'on' : 'off'];
  return <IconButton class={`round ${on ? '' : 'off'} ${busy ? 'busy' : ''}`} icon={icon} label={t(label)} action={source} onClick={() => app.toggle(source)} />;
}
