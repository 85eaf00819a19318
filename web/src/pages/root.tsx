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

import { EndedScreen } from './meeting/ended/endedscreen';
import { LeaveDialog } from './meeting/leave/leavedialog';
import { NetworkDialog } from './meeting/network/networkdialog';
import { PreviewScreen } from './meeting/preview/previewscreen';
import { RecordingsOverlay } from './meeting/recordings/recordingsoverlay';
import { ScheduleDialog } from './meeting/schedule/scheduledialog';
import { SettingsDialog } from './meeting/settings/settingsdialog';
import { StartScreen } from './meeting/start/startscreen';
import { StreamDialog } from './meeting/streaming/streamdialog';
import { PhoneDialog } from './meeting/telephone/phonedialog';

export const legacy = (create: (app: App) => View) => ({ app, state }: ViewProps): VNode => <LegacyView create={() => create(app)} state={state} />;

const screens: Record<State['screen'], FunctionComponent<ViewProps>> = {
  start: StartScreen,
  preview: PreviewScreen,
  over: EndedScreen,

  meeting: MeetingScreen,

  account: AccountScreen,

  messages: lazy<ViewProps>(() => import('./messages/page').then((page) => page.MessagesPage)),
};

/** Each is mounted while the state names it. */
const dialogs: Partial<Record<State['dialog'], FunctionComponent<ViewProps>>> = {
  settings: SettingsDialog,
  network: NetworkDialog,
  schedule: ScheduleDialog,
  leave: LeaveDialog,
  stream: StreamDialog,
  phone: PhoneDialog,
  breakouts: BreakoutsDialog,
  encryption: EncryptionDialog,
};

/** These are always mounted. */
const overlays: readonly FunctionComponent<ViewProps>[] = [
  RecordingsOverlay,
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
