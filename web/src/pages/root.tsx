// The root of the client: the current screen, its dialogs and the toasts.

import { Fragment } from 'preact';
import type { FunctionComponent, VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { State } from '../lib/meeting/state';
import { ErrorBoundary } from '../ui/components/boundary';
import { DialogHost, closeDialog } from '../ui/components/dialog';
import { lazy } from '../ui/components/lazy';
import { ToastHost } from '../ui/components/toast';
import { useStore } from '../ui/hooks';
import type { App } from './meeting/app';
import { CurrentDialog } from './meeting/dialogs';
import { ConsentDialog } from './meeting/encryption/consentdialog';
import { EndedScreen } from './meeting/ended/endedscreen';
import { PreviewScreen } from './meeting/preview/previewscreen';
import { RecordingsOverlay } from './meeting/recordings/recordingsoverlay';
import { MeetingScreen } from './meeting/screen/screen';
import type { ViewProps } from './meeting/viewprops';

const screens: Record<State['screen'], FunctionComponent<ViewProps>> = {
  preview: PreviewScreen,
  meeting: MeetingScreen,
  over: EndedScreen,
  start: lazy(() => import('./meeting/start/startscreen').then((module) => module.StartScreen)),
  account: lazy(() => import('./account/screen').then((module) => module.AccountScreen)),
  messages: lazy<ViewProps>(() => import('./messages/page').then((page) => page.MessagesPage)),
};

/** The screen and its dialogs are mounted anew when this key changes. */
function getScreenKey({ screen, language, over, room }: State): string {
  return [screen, language, screen === 'over' && over, screen === 'preview' && room].join(' ');
}

export function Root({ app }: { app: App }): VNode {
  const state = useStore(app.store);
  useLayoutEffect(() => {
    document.documentElement.lang = state.language;
  }, [state.language]);
  useLayoutEffect(() => closeDialog, [state.screen]);
  const layers = [screens[state.screen], CurrentDialog, RecordingsOverlay, ConsentDialog];
  return (
    <>
      <Fragment key={getScreenKey(state)}>
        {layers.map((Layer) => <ErrorBoundary><Layer app={app} state={state} /></ErrorBoundary>)}
      </Fragment>
      <ErrorBoundary><DialogHost /></ErrorBoundary>
      <ToastHost>{state.notices.map(({ id, tone, text }) => <div key={id} class={`notice ${tone}`} data-id={id}>{text}</div>)}</ToastHost>
    </>
  );
}
