// A scheduled meeting as its invitee sees it. Opening it acknowledges an invitation or a change.

import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { call } from '../../../lib/api';
import type { Plan } from '../../../lib/meeting/plan';
import { Button } from '../../../ui/components/button';
import { Notice } from '../../../ui/components/feedback';
import { t } from '../../../ui/text/schedule';
import { useInitialLoad } from '../../account/initialload';
import type { ViewProps } from '../../viewprops';
import { MeetingCard } from './meetingdetails';

/** A cancellation needs the account's token, which a link cannot send. */
async function saveCalendar(room: string, name: string): Promise<void> {
  const file = await call<string>('GET', `/api/v1/meetings/${room}/${name}`);
  const href = URL.createObjectURL(new Blob([file], { type: 'text/calendar' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

export function InvitationDetails({ app, state, meeting }: ViewProps & { meeting: Plan }): VNode {
  const { organizer, revision, notice } = meeting.invitation!;
  const cancelled = notice === 'cancelled';
  const name = useInitialLoad(() => app.account.do.lookUpPeople([organizer])).data?.[0]?.name;
  useLayoutEffect(() => {
    if (notice && !cancelled) app.meetings.invitations?.reply(meeting.room, { revision }).catch(() => undefined); // the notice stays
  }, []);
  const removeInvitation = async (): Promise<void> => {
    await app.meetings.invitations?.reply(meeting.room, { revision, remove: true });
    app.dialog('');
  };
  return (
    <div class="stack planned">
      {(cancelled || notice === 'changed') && <Notice tone="warning">{t(`invitation.help.${notice}`)}</Notice>}
      <MeetingCard state={state} meeting={meeting} />
      {name && <p class="help">{t('invitation.organizer', { name })}</p>}
      <div class="pair">
        <Button variant="primary" icon="calendar" action="calendar" onClick={() => saveCalendar(meeting.room, cancelled ? 'cancellation.ics' : 'invitation.ics')}>
          {t(cancelled || notice === 'changed' ? 'invitation.calendar.update' : 'invitation.calendar.add')}
        </Button>
        <Button action="remove-invitation" onClick={removeInvitation}>{t(cancelled ? 'invitation.dismiss' : 'invitation.decline')}</Button>
      </div>
      {!cancelled && <p class="help">{t('invitation.decline.help')}</p>}
    </div>
  );
}
