import type { VNode } from 'preact';
import { canChangeSettings } from '../../lib/adminconsole';
import { t } from '../../ui/text/shell';
import { CalendarButton } from '../calendar/button';
import { useTitledMeetings } from '../calendar/upcoming';
import { ScheduleDialog } from '../meeting/schedule/scheduledialog';
import { UpcomingMeetings } from '../meeting/schedule/upcoming';
import { JoinByLinkForm, NewMeetingForm } from '../meeting/start/startscreen';
import type { ViewProps } from '../viewprops';
import { RecordingHint } from './setuphint';

/** A signed-in user's home page: creating, joining and scheduling meetings. */
export function Home({ app, state }: ViewProps): VNode {
  const upcoming = useTitledMeetings(app.meetings.listUpcoming());
  return (
    <>
      <div class="shell-cards">
        <section class="shell-card"><h2>{t('shell.home.host')}</h2><NewMeetingForm app={app} state={state} /></section>
        <section class="shell-card">
          <h2>{t('shell.home.join')}</h2>
          <JoinByLinkForm app={app} />
          <p class="help">{t('shell.home.join.help')}</p>
        </section>
      </div>
      {upcoming.length > 0 ? <UpcomingMeetings app={app} meetings={upcoming} /> : <p class="shell-empty">{t('shell.home.empty')}</p>}
      <CalendarButton app={app} />
      {canChangeSettings(app.account) && <RecordingHint account={app.account} />}
      {state.dialog === 'schedule' && <ScheduleDialog app={app} state={state} />}
    </>
  );
}
