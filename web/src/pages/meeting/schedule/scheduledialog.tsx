import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Plan } from '../../../lib/meeting/plan';
import { Dialog } from '../../../ui/components/dialog';
import { t as scheduleText } from '../../../ui/text/schedule';
import { t } from '../../../ui/text/start';
import type { ViewProps } from '../../viewprops';
import { InvitationDetails } from './invitationdetails';
import { MeetingDetails } from './meetingdetails';
import './schedule.css';
import { ScheduleForm } from './scheduleform';
import type { MeetingSettings } from './settings';

/** Shows the form for a new meeting, or the meeting in `state.planned`, which its organizer can edit. */
export function ScheduleDialog({ app, state }: ViewProps): VNode {
  const { planned } = state;
  const [editing, setEditing] = useState<MeetingSettings>();
  const [wasEdited, setWasEdited] = useState(false);
  const showSaved = (plan: Plan): void => {
    setWasEdited(editing !== undefined);
    setEditing(undefined);
    app.store.dispatch({ type: 'planned', plan });
  };
  let title = wasEdited ? scheduleText('edit.done') : t(planned ? 'plan.done' : 'plan.new');
  if (editing || planned?.invitation) title = scheduleText(editing ? 'edit.title' : 'invitation.title');
  return (
    <Dialog name="schedule" title={title} onClose={() => app.dialog('')}>
      <span class="said" role="status">{planned && title}</span>
      {(!planned || editing) && <ScheduleForm app={app} state={state} initial={editing} onSaved={showSaved} />}
      {planned?.invitation && <InvitationDetails app={app} state={state} meeting={planned} />}
      {planned && !planned.invitation && !editing && <MeetingDetails app={app} state={state} meeting={planned} onEdit={setEditing} />}
    </Dialog>
  );
}
