// The list of the scheduled meetings of the account and of this browser.

import type { VNode } from 'preact';
import type { Plan } from '../../../lib/meeting/state';
import { pathOf } from '../../../lib/route';
import { IconButton } from '../../../ui/components/button';
import { describeSeries, period } from '../../../ui/i18n';
import { t as scheduleText } from '../../../ui/text/schedule';
import { t } from '../../../ui/text/start';
import { Link } from '../../account/link';
import type { App } from '../../app';
import { timeInLink } from '../meetings';
import './schedule.css';

/** `label` replaces the title in the list, and `showDetails` the dialog of the plan. */
export interface ListedMeeting extends Plan { label?: string; showDetails?: () => void }

export function UpcomingMeetings({ app, meetings }: { app: App; meetings: readonly ListedMeeting[] }): VNode {
  return (
    <section class="coming" aria-labelledby="coming">
      <h2 id="coming">{t('plan.coming')}</h2>
      <ul class="plans">{meetings.map((meeting) => <MeetingRow key={meeting.room} app={app} meeting={meeting} />)}</ul>
    </section>
  );
}

function MeetingRow({ app, meeting }: { app: App; meeting: ListedMeeting }): VNode {
  const { room, label: title = meeting.title, series, invitation } = meeting;
  const notice = `invitation.${invitation?.notice}`;
  const showDetails = (): void => {
    app.dialog('schedule');
    app.store.dispatch({ type: 'planned', plan: meeting });
  };
  const summary = (
    <>
      {scheduleText.has(notice) && <span class="plan-notice">{scheduleText(notice)}</span>}
      <strong>{title}</strong>
      <span>{period(meeting)}</span>
      {series && <span>{describeSeries(series)}</span>}
    </>
  );
  return (
    <li data-room={room} data-notice={invitation?.notice}>
      {invitation?.notice === 'cancelled' ? <div class="plan">{summary}</div> : <Link app={app} href={pathOf(room, timeInLink(meeting))} class="plan">{summary}</Link>}
      <IconButton icon="more" label={t('plan.details', { title })} action="details" onClick={meeting.showDetails ?? showDetails} />
    </li>
  );
}
