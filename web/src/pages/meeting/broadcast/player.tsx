// The video of a broadcast, with its status and controls.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon, Logo } from '../../../ui/components/icon';
import type { IconName } from '../../../ui/components/icon';
import { useEventListener } from '../../../ui/hooks';
import { errorText } from '../../../ui/i18n';
import { t } from '../../../ui/text/viewer';
import { Captions, CaptionsButton } from './captions';
import { handleShortcut, toggleFullscreen, viewerKeys } from './shortcuts';
import { isLive } from './watching';
import type { Watching, WatchState } from './watching';

const idleMs = 3000; // until the controls fade out

export interface ViewerProps { readonly viewer: Watching; readonly state: WatchState }

export function Player({ viewer, state }: ViewerProps): VNode {
  const stage = useRef<HTMLDivElement>(null);
  const { idle, activityHandlers } = useIdle();
  const { live, interruption, frozen, title, text } = usePlaybackStatus(state);
  // The controller owns the video element, so no render can interrupt playback.
  useLayoutEffect(() => stage.current?.prepend(viewer.video), [viewer]);
  useEventListener(window, 'keydown', (event: KeyboardEvent) => handleShortcut(event, viewer, stage.current));
  const needsActivation = state.blocked && live;
  const resting = state.phase === 'resting';
  const slowNotice = state.slow && state.phase === 'open' ? t(state.picture ? 'watch.slow' : 'watch.slow.title') : null;
  return (
    <div
      ref={stage} class={`watch-stage ${state.picture ? 'shows' : ''} ${frozen ? 'troubled' : ''} ${idle ? 'idle' : ''}`} {...activityHandlers}
      onDblClick={(event) => (event.target as Element).closest('button, .menu, .watch-captions') ?? toggleFullscreen(stage.current)}
    >
      {!state.picture && !frozen && <div class={live && !state.slow ? 'watch-face voice' : 'watch-face'}><Logo />{!interruption && <><h2>{title}</h2><p>{text}</p></>}</div>}
      {interruption && <div class={`banner watch-banner ${resting ? 'resting' : ''}`}><i class="spinner" /><span>{interruption}</span></div>}
      {live && <span class="watch-mark"><i class="recording-dot" /><span>{t('watch.live')}</span></span>}
      {state.picture && state.sender && !state.blocked && <span class="watch-sender"><bdi>{state.sender}</bdi></span>}
      {state.alarm && <div class="watch-alarm" role="alert"><Icon name="warning" /><span>{t(`watch.alarm.${state.alarm}`)}</span></div>}
      {slowNotice && state.picture && <div class="watch-slow"><Icon name="warning" /><span>{slowNotice}</span></div>}
      <Captions reader={viewer.captions} />
      {needsActivation && <Button class="watch-sound" variant="primary" large icon="sound" action="sound-on" onClick={() => viewer.soundOn()}>{t('meeting.sound.on')}</Button>}
      <div class="watch-buttons" hidden={state.phase !== 'open' && !frozen}>
        <CaptionsButton reader={viewer.captions} />
        {!needsActivation && <MuteButton viewer={viewer} state={state} />}
        {document.fullscreenEnabled && <FullscreenButton onClick={() => toggleFullscreen(stage.current)} />}
      </div>
      {/* Screen readers get the reason for a retry, without its countdown. */}
      <span class="said" role="status" aria-live="polite">{resting ? describeRefusal(state) : interruption ?? slowNotice ?? (live ? t('watch.live') : title)}</span>
    </div>
  );
}

function MuteButton({ viewer, state: { muted } }: ViewerProps): VNode {
  return <Control action="sound" shortcut={viewerKeys.mute} icon={muted ? 'soundOff' : 'sound'} label={t(muted ? 'watch.sound.unmute' : 'watch.sound.mute')} onClick={() => viewer.toggleSound()} />;
}

function FullscreenButton({ onClick }: { onClick: () => void }): VNode {
  const [fullscreen, setFullscreen] = useState(false);
  useEventListener(document, 'fullscreenchange', () => setFullscreen(document.fullscreenElement !== null));
  const icon = fullscreen ? 'shrink' : 'expand';
  return <Control action="expand" shortcut={viewerKeys.fullscreen} icon={icon} label={t(`watch.${icon}`)} onClick={onClick} />;
}

function Control({ shortcut, ...button }: { shortcut: string; action: string; icon: IconName; label: string; onClick: () => void }): VNode {
  return <IconButton {...button} class="round" aria-keyshortcuts={shortcut} title={t('control.withKey', { label: button.label, key: shortcut.toUpperCase() })} />;
}

/** Reports whether the pointer has rested on, or left, the element that has the handlers. */
function useIdle() {
  const [idle, setIdle] = useState(false);
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  const noteActivity = (): void => {
    setIdle(false);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setIdle(true), idleMs);
  };
  useLayoutEffect(() => {
    noteActivity();
    return () => clearTimeout(timer.current);
  }, []);
  return { idle, activityHandlers: { onPointerMove: noteActivity, onPointerDown: noteActivity, onFocusIn: noteActivity, onPointerLeave: () => setIdle(true) } };
}

/** `frozen` means that the last frame stays on display, dimmed, during an interruption. */
function usePlaybackStatus(state: WatchState) {
  const hadVideo = useRef(false);
  const live = isLive(state);
  const interruption = describeInterruption(state);
  if (!interruption) hadVideo.current = state.picture;
  return { live, interruption, frozen: interruption !== null && hadVideo.current, ...explainMissingVideo(state) };
}

function explainMissingVideo(state: WatchState): { title: string; text?: string } {
  if (state.phase === 'connecting') return { title: t('watch.connecting') };
  if (state.slow) return { title: t('watch.slow.title'), text: t('watch.slow.text') };
  if (isLive(state)) return { title: t('watch.voice') };
  return { title: t('watch.quiet.title'), text: t('watch.quiet.text') };
}

function describeRefusal({ problem }: WatchState): string {
  if (problem === 'link_closed') return t('watch.closed');
  return problem === 'room_full' ? t('watch.full') : errorText(problem).message;
}

function describeInterruption(state: WatchState): string | null {
  switch (state.phase) {
    case 'blocked': return errorText('media').hint;
    case 'restarting': return t(state.problem === 'network' ? 'watch.unreachable' : 'watch.restarting');
    case 'renewing': return t('watch.renewing');
    case 'resting': return t('watch.resting', { problem: describeRefusal(state), seconds: state.seconds });
    default: return null;
  }
}
