// The controls of a floating meeting. The window is the meeting screen itself, restyled, so its video
// elements and its security warnings stay mounted.

import './floating.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Corner } from '../../lib/meeting/state';
import { IconButton } from '../../ui/components/button';
import { draggable } from '../../ui/drag';
import { useStore } from '../../ui/hooks';
import { Signal } from '../../ui/signal';
import { t } from '../../ui/text/shell';
import { askToLeave } from '../meeting/leave/asktoleave';
import { SourceToggle } from '../meeting/preview/selfview';
import { cornerOf } from '../meeting/stage/layout';
import type { ViewProps } from '../viewprops';

/** The upper right corner leaves the composer and the newest messages visible. */
const position = new Signal<Corner>(1);
const nextClockwise = [1, 2, 3, 0] as const;
/** Null until the user chooses. A phone then gets the bar, because a window would cover much of its page. */
const prefersBar = new Signal<boolean | null>(null);

function snapToCorner(frame: HTMLElement): void {
  const { x, y, width, height } = frame.getBoundingClientRect();
  position.set(cornerOf(x + width / 2, y + height / 2, innerWidth, innerHeight));
}

/** Keeps pages below the bar, which grows with its warnings. Returns a function that releases the space. */
function reserveSpace(frame: HTMLElement): () => void {
  const { style } = document.body;
  const observer = new ResizeObserver(() => style.setProperty('--meeting-bar-height', `calc(${frame.offsetHeight}px - env(safe-area-inset-top))`));
  observer.observe(frame);
  return () => {
    observer.disconnect();
    style.removeProperty('--meeting-bar-height');
  };
}

export function FloatingControls({ app, state }: ViewProps): VNode {
  const element = useRef<HTMLDivElement>(null);
  const corner = useStore(position);
  const [isPhone] = useState(() => matchMedia('(max-width: 720px)').matches);
  const isBar = useStore(prefersBar) ?? isPhone;
  useLayoutEffect(() => {
    const frame = element.current!.parentElement!;
    return isBar ? reserveSpace(frame) : draggable(frame, () => snapToCorner(frame));
  }, [isBar]);
  const { unread } = state;
  const returnLabel = [t('shell.return'), unread > 0 && t('control.chat.unread', { count: unread })].filter(Boolean).join(' · ');
  return (
    <div ref={element} class="floating-controls" role="group" aria-label={t('control.bar')} data-corner={isBar ? undefined : corner} data-bar={isBar || undefined}>
      {!isBar && <IconButton class="round" icon="corner" label={t('shell.move')} action="move-window" onClick={() => position.set(nextClockwise[corner])} />}
      <IconButton class="round" icon={isBar ? 'down' : 'minus'} label={t(isBar ? 'shell.showVideo' : 'shell.minimize')} action="toggle-window" onClick={() => prefersBar.set(!isBar)} />
      <SourceToggle app={app} state={state} source="microphone" />
      <SourceToggle app={app} state={state} source="camera" />
      <IconButton class="round" icon="expand" label={returnLabel} action="return" onClick={() => app.navigation.returnToMeeting()}>
        {unread > 0 && <span class="shell-badge">{unread > 99 ? '99+' : unread}</span>}
      </IconButton>
      <IconButton class="round off" icon="leave" label={t('control.leave')} action="leave" onClick={() => askToLeave(app)} />
    </div>
  );
}
