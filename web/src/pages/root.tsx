// The root of the client: the current screen, its dialogs and the toasts.

import { Fragment, render } from 'preact';
import type { FunctionComponent, VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { State } from '../lib/meeting/state';
import { LegacyView } from '../ui/adapters';
import { ErrorBoundary } from '../ui/components/boundary';
import { DialogHost, closeDialog } from '../ui/components/dialog';
import { lazy } from '../ui/components/lazy';
import { ToastHost } from '../ui/components/toast';
import { useStore } from '../ui/hooks';
import type { View } from '../ui/view';
import type { App } from './meeting/app';
import type { ViewProps } from './meeting/viewprops';

import { AccountScreen } from './account/screen';

import { BreakoutsDialog } from './meeting/breakouts/breakoutsdialog';
import { ConsentDialog } from './meeting/encryption/consentdialog';
import { EncryptionDialog } from './meeting/encryption/encryptiondialog';
import { MeetingScreen } from './meeting/screen/screen';

import { leaveDialog } from './meeting/views/leave';
import { networkView } from './meeting/views/network';
import { overView } from './meeting/views/over';
import { previewView } from './meeting/views/preview';
import { recordingsView } from './meeting/views/recordings';
import { scheduleView } from './meeting/views/schedule';
import { settingsView } from './meeting/views/settings';
import { startView } from './meeting/views/start';
import { streamView } from './meeting/views/stream';
import { phoneDialog } from './meeting/views/telephone';

export const legacy = (create: (app: App) => View) => ({ app, state }: ViewProps): VNode => <LegacyView create={() => create(app)} state={state} />;

const screens: Record<State['screen'], FunctionComponent<ViewProps>> = {
  start: legacy(startView),
  preview: legacy(previewView),
  over: legacy(overView),

  meeting: MeetingScreen,

  account: AccountScreen,

  messages: lazy<ViewProps>(() => import('./messages/page').then((page) => page.MessagesPage)),
};

/** Each is mounted while the state names it. */
const dialogs: Partial<Record<State['dialog'], FunctionComponent<ViewProps>>> = {

  breakouts: BreakoutsDialog,
  encryption: EncryptionDialog,
};

/** These are always mounted. */
const overlays: readonly FunctionComponent<ViewProps>[] = [
  ...[settingsView, networkView, scheduleView, leaveDialog, recordingsView, streamView, phoneDialog].map(legacy),

  ConsentDialog,
];

/** The screen and its dialogs are mounted anew when this key changes. */
function getScreenKey({ screen, language, over, room }: State): string {
  return [screen, language, screen === 'over' && over, screen === 'preview' && room].join(' ');
}

function Root({ app }: { app: App }): VNode {
  const state = useStore(app.store);
  useLayoutEffect(() => {
    document.documentElement.lang = state.language;
  }, [state.language]);
  useLayoutEffect(() => closeDialog, [state.screen]);
  const layers = [screens[state.screen], dialogs[state.dialog], ...overlays];
  return (
    <>
      <Fragment key={getScreenKey(state)}>
        {layers.map((Layer) => <ErrorBoundary>{Layer && <Layer app={app} state={state} />}</ErrorBoundary>)}
      </Fragment>
      <ErrorBoundary><DialogHost /></ErrorBoundary>
      <ToastHost>{state.notices.map(({ id, tone, text }) => <div key={id} class={`notice ${tone}`} data-id={id}>{text}</div>)}</ToastHost>
    </>
  );
}

export function mount(app: App, container: HTMLElement): void {
  render(<Root app={app} />, container);
}
