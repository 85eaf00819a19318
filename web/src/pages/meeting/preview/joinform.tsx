// The meeting's details, the user's name and the Join button.

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { hostToken } from '../../../lib/hosttokens';
import type { State } from '../../../lib/meeting/state';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { Button } from '../../../ui/components/button';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { describeSeries, period, t } from '../../../ui/i18n';
import { RoomEncryptionStatus, useRoomEncryption } from '../encryption/roomencryption';
import { askToResetLinks } from '../links/asktoreset';
import { NameField } from '../start/fields';
import { DialInButton } from '../telephone/buttons';
import type { ViewProps } from '../viewprops';
import { UnencryptedWait } from '../waitingroom/unencryptedwait';

const isWaiting = ({ lobby, retryInSeconds }: State): boolean => lobby !== '' || retryInSeconds !== 0;

export function JoinForm({ app, state }: ViewProps): VNode {
  const { user } = useStore(app.account.store);
  const encryption = useRoomEncryption(app);
  const nameInput = useRef<HTMLInputElement>(null);
  const joinMeeting = (event: Event): void => {
    event.preventDefault();
    void app.join(encryption.wasSeenUnencrypted());
    if (app.state.problem === 'name') nameInput.current?.focus();
  };
  // The boundaries keep malformed details from the server from removing the encryption status.
  return (
    <form class="preview-card stack" onSubmit={joinMeeting}>
      <ErrorBoundary><MeetingSummary state={state} /></ErrorBoundary>
      {user || state.application?.name
        ? <p class="join-as">{t('account.as', { name: state.name })}</p>
        : <NameField app={app} state={state} inputRef={nameInput} />}
      <RoomEncryptionStatus status={encryption} />
      {state.problem === 'name' ? <Notice tone="danger" title={t('pre.name.missing')} /> : <ErrorNotice error={state.problem} />}
      <WaitingStatus state={state} />
      <UnencryptedWait app={app} state={state} />
      <Button type="submit" variant="primary" large action="join" hidden={isWaiting(state)} disabled={state.busy !== ''}>
        {t(state.busy ? 'pre.joining' : encryption.isUnencrypted ? 'consent.pre.join' : 'pre.join')}
      </Button>
      {isWaiting(state) && <Button action="stop-waiting" onClick={() => app.stopWaiting()}>{t('people.remove.no')}</Button>}
      {!state.application && <Button icon="link" action="copy" onClick={() => void app.meetings.copyLink()}>{t('people.invite')}</Button>}
      <ErrorBoundary><DialInButton app={app} state={state} /></ErrorBoundary>
      {!!hostToken(state.room) && <Button small action="reset-links" onClick={() => askToResetLinks(app)}>{t('links.reset')}</Button>}
    </form>
  );
}

function MeetingSummary({ state: { scheduled, when, application, code, room } }: { state: State }): VNode {
  const time = scheduled ?? when;
  return (
    <div>
      <h1>{t('pre.title')}</h1>
      {scheduled && <h2 class="meeting-title">{scheduled.title}</h2>}
      {time && (
        <p class="when">
          <Icon name="calendar" />
          <span><span>{period(time)}</span>{scheduled?.series && <span class="series">{describeSeries(scheduled.series)}</span>}</span>
        </p>
      )}
      {!application && <p class="code">{t('pre.room', { room: code || room })}</p>}
    </div>
  );
}

function WaitingStatus({ state }: { state: State }): VNode {
  const { lobby, retryInSeconds, unencryptedWait } = state;
  const awaitsOwnDecision = lobby !== '' && unencryptedWait === 'host';
  return (
    <div class="waits" role="status" hidden={!isWaiting(state) || awaitsOwnDecision}>
      <i class="spinner" />
      <span>{retryInSeconds ? t('link.busy', { seconds: retryInSeconds }) : t(lobby === 'hosted' ? 'pre.waiting.hosted' : 'pre.waiting')}</span>
    </div>
  );
}
