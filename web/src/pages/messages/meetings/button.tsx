// The ways to a space's meetings, whose dialog loads on first use.

import './meetings.css';
import type { VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { Button, IconButton } from '../../../ui/components/button';
import { Dialog, openDialog } from '../../../ui/components/dialog';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { t } from '../../../ui/text/calendar';
import { MessagingContext, useMessaging } from '../context';
import type { Messaging } from '../context';

const MeetingList = lazy(async () => (await import('./list')).MeetingList, LoadError);

export function showMeetings(messaging: Messaging, space: Space): void {
  openDialog(<MessagingContext.Provider value={messaging}><Dialog name="space-meetings" title={t('meetings.title')} lightDismiss={false}><MeetingList space={space} /></Dialog></MessagingContext.Provider>);
}

/** A narrow header has no room for the icon, so the details of the space have the button too. */
export function MeetingsButton({ space, inHeader }: { space: Space; inHeader?: boolean }): VNode | null {
  const messaging = useMessaging();
  const openList = (): void => showMeetings(messaging, space);
  if (space.info.host) return null;
  return inHeader
    ? <IconButton icon="calendar" label={t('meetings.title')} action="space-meetings" onClick={openList} />
    : <Button small icon="calendar" action="list-meetings" onClick={openList}>{t('meetings.title')}</Button>;
}
