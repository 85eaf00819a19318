import type { VNode } from 'preact';
import { Dialog } from '../../../ui/components/dialog';
import { t } from '../../../ui/text/start';
import type { ViewProps } from '../viewprops';
import { MeetingDetails } from './meetingdetails';
import { ScheduleForm } from './scheduleform';

/** Shows the schedule form, and then the meeting that it has created. */
export function ScheduleDialog({ app, state }: ViewProps): VNode {
  const { planned } = state;
  return (
    <Dialog name="schedule" title={t(planned ? 'plan.done' : 'plan.new')} onClose={() => app.dialog('')}>
      <span class="said" role="status">{planned && t('plan.done')}</span>
      {planned ? <MeetingDetails app={app} state={state} meeting={planned} /> : <ScheduleForm app={app} state={state} />}
    </Dialog>
  );
}
