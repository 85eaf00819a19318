// The application around a signed-in user's pages. Guests never load it.

import { Fragment } from 'preact';
import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { ErrorBoundary } from '../../ui/components/boundary';
import { t } from '../../ui/text/shell';
import type { ListModel } from '../meeting/recordings/listmodel';
import { RecordingList, useRecordings } from '../meeting/recordings/recordinglist';
import type { ViewProps } from '../viewprops';
import { MessagingContext } from '../messages/context';
import { MessagesPage } from '../messages/page';
import { registerForOffline, unregisterIfSignedOut } from '../offline/registration';
import { SiteBanner } from '../offline/site';
import { useConnection } from './connection';
import type { Connection } from './connection';
import { Home } from './home';
import { NavigationBar } from './navigationbar';
import { RecordingHint } from './setuphint';
import { overlays, views } from './slots';
import { useTitleCount } from './unread';
import { ConnectionStatus, ViewFrame } from './viewframe';
import '../meeting/recordings/recordings.css';
import './shell.css';

export { FloatingControls } from './floating';

export function Shell({ app, state }: ViewProps): VNode {
  const connection = useConnection(app);
  const { messaging } = connection;
  const recordings = useRecordings(app, ''); // outlives its view, so that downloads continue
  useLayoutEffect(() => app.navigation.attachShell(), [app]);
  useTitleCount(messaging);
  useLayoutEffect(() => {
    void registerForOffline(app.account);
    return () => void unregisterIfSignedOut(app.account);
  }, [app, state.language]);
  return (
    <MessagingContext.Provider value={messaging}>
      <Fragment key={state.language}>
        <ErrorBoundary><NavigationBar app={app} state={state} connection={connection} /></ErrorBoundary>
        <ErrorBoundary><CurrentView key={app.navigation.view} app={app} state={state} connection={connection} recordings={recordings} /></ErrorBoundary>
        <ErrorBoundary><SiteBanner app={app} /></ErrorBoundary>
        {messaging && overlays.map((Overlay) => <ErrorBoundary><Overlay /></ErrorBoundary>)}
      </Fragment>
    </MessagingContext.Provider>
  );
}

function CurrentView({ app, state, connection, recordings }: ViewProps & { connection: Connection; recordings: ListModel }): VNode | null {
  const route = app.navigation.route.get();
  const { view } = route;
  if (view === 'meeting' || view === 'account') return null; // shared with guests, and rendered by the root
  const frame = (content: VNode): VNode => <ViewFrame name={view} title={t(`shell.${view}`)}>{content}</ViewFrame>;
  if (view === 'home') return frame(<Home app={app} state={state} />);
  if (view === 'recordings') return frame(<><RecordingList model={recordings} /><RecordingHint account={app.account} /></>);
  if (!connection.messaging) return frame(<ConnectionStatus connection={connection} />);
  if (view === 'messages') return <MessagesPage route={route} account={app.account.state} />;
  const { View } = views[view];
  return frame(<View />);
}
