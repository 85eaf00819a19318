// A scheduled meeting as its invitee sees it. Opening it acknowledges an invitation or a change.

import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { Plan } from '../../../lib/meeting/plan';
import { Button } from '../../../ui/components/button';
import { Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/schedule';
import { useInitialLoad } from '../../account/initialload';
import type { ViewProps } from '../viewprops';
import { MeetingCard } from './meetingdetails';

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
        <a class="button primary" href={`/api/v1/meetings/${meeting.room}/${cancelled ? 'cancellation' : 'invitation'}.ics`} download="" data-action="calendar">
          <Icon name="calendar" /><span>{t(cancelled || notice === 'changed' ? 'invitation.calendar.update' : 'invitation.calendar.add')}</span>
        </a>
        <Button action="remove-invitation" onClick={removeInvitation}>{t(cancelled ? 'invitation.dismiss' : 'invitation.decline')}</Button>
      </div>
    </div>
  );
}
