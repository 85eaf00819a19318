// The upcoming meetings of a space, with the actions of organizers and moderators.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { listTitledMeetings } from '../../../lib/messaging/calendar';
import type { TitledMeeting } from '../../../lib/messaging/calendar';
import type { Space } from '../../../lib/messaging/space';
import { pathOf } from '../../../lib/route';
import { Button } from '../../../ui/components/button';
import { confirmAction, useCloseDialog } from '../../../ui/components/dialog';
import { Loaded } from '../../../ui/components/feedback';
import { useQuery } from '../../../ui/components/query';
import { describeSeries, period } from '../../../ui/i18n';
import { t } from '../../../ui/text/calendar';
import { roomsText } from '../../../ui/text/rooms';
import { t as scheduleText } from '../../../ui/text/schedule';
import { t as startText } from '../../../ui/text/start';
import { ProgressWarning, isInProgress } from '../../meeting/schedule/progress';
import { useMessaging, useSelector } from '../context';
import { nameOf } from '../people/names';
import { isReadOnly } from '../permissions';
import { cancelMeeting, fetchSettings, replaceMeetingLink, toPlan } from './actions';
import { MeetingForm } from './form';
import type { EditedMeeting } from './form';

const refreshMs = 15_000;

export function MeetingList({ space }: { space: Space }): VNode {
  const { app, client } = useMessaging();
  const [form, setForm] = useState<{ edited?: EditedMeeting } | null>(null);
  const query = useQuery(async () => (await listTitledMeetings(client.services)).filter((meeting) => meeting.space === space.id), [space.id, form === null], refreshMs);
  if (form) return <MeetingForm space={space} edited={form.edited} onClose={() => setForm(null)} />;
  const startEditing = async (meeting: TitledMeeting): Promise<void> => setForm({ edited: { ...meeting, times: (await fetchSettings(meeting.room)).meeting } });
  return (
    <div class="stack">
      <Loaded query={query}>
        {(meetings) => (meetings.length === 0
          ? <p class="help">{t('meetings.none')}</p>
          : <ul class="space-meetings">{meetings.map((meeting) => <MeetingItem key={meeting.room} space={space} meeting={meeting} onEdit={() => startEditing(meeting)} />)}</ul>)}
      </Loaded>
      {!isReadOnly(space) && app.account.allows('meetings') && <Button variant="primary" icon="calendar" action="schedule-in-space" onClick={() => setForm({})}>{startText('plan.new')}</Button>}
    </div>
  );
}

function MeetingItem({ space, meeting, onEdit }: { space: Space; meeting: TitledMeeting; onEdit: () => Promise<void> }): VNode {
  const { app, client } = useMessaging();
  const close = useCloseDialog();
  const name = useSelector(() => nameOf(client, meeting.organizer));
  const plan = toPlan(meeting);
  const isOrganizer = meeting.organizer === client.account;
  const canManage = isOrganizer || space.info.moderator || space.members.current?.every((member) => !member.moderator);
  const joinMeeting = (): void => {
    close();
    app.visit(pathOf(plan.room, null));
  };
  const confirmCancellation = async (): Promise<void> => confirmAction({
    name: 'cancel-space-meeting', title: startText('plan.cancel'), label: startText('plan.cancel.confirm'), cancelLabel: startText('plan.cancel.keep'),
    message: <div class="stack">{await isInProgress(plan.room) && <ProgressWarning />}<p>{t(plan.series ? 'meetings.cancel.series' : 'meetings.cancel.single', { title: plan.title })}</p></div>,
    run: () => cancelMeeting(space, plan).finally(() => app.meetings.refresh()),
  });
  const confirmReplacement = (): void => confirmAction({
    name: 'replace-link', title: roomsText('replace'), label: roomsText('replace'),
    message: <>{roomsText('replace.warning')} {roomsText('replace.space')}</>,
    run: () => replaceMeetingLink(client, space, meeting).finally(() => app.meetings.refresh()),
  });
  return (
    <li data-room={plan.room}>
      <h3>{plan.title}</h3>
      <div>
        <p>{period(plan)}</p>
        {plan.series && <p>{describeSeries(plan.series)}</p>}
        <p class="help">{scheduleText('invitation.organizer', { name })}</p>
      </div>
      {meeting.agenda && <p class="meeting-agenda">{meeting.agenda}</p>}
      <div class="row">
        <Button small icon="camera" action="join-scheduled" onClick={joinMeeting}>{startText('start.join')}</Button>
        {isOrganizer && !isReadOnly(space) && <Button small action="edit-meeting" onClick={onEdit}>{scheduleText('edit.title')}</Button>}
        {canManage && !isReadOnly(space) && app.account.allows('meetings') && <Button small action="replace-link" onClick={confirmReplacement}>{roomsText('replace')}</Button>}
        {canManage && <Button small action="cancel-meeting" onClick={confirmCancellation}>{startText('plan.cancel')}</Button>}
      </div>
    </li>
  );
}
