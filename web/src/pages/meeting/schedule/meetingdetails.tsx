// A scheduled meeting with its invitation and its links.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Plan } from '../../../lib/meeting/state';
import { linkOf } from '../../../lib/route';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { describeSeries, period } from '../../../ui/i18n';
import { t } from '../../../ui/text/start';
import { askToResetLinks } from '../links/asktoreset';
import { timeInLink } from '../meetings';
import { describeDialIn } from '../telephone/dialing';
import type { ViewProps } from '../viewprops';
import { OrganizerActions } from './organizeractions';

export function MeetingDetails({ app, state, meeting }: ViewProps & { meeting: Plan }): VNode {
  const { room, title, series, code, stored } = meeting;
  const copyButton = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => copyButton.current?.focus(), []); // autofocus has no effect in a dialog that is already open
  return (
    <div class="stack planned">
      <div class="plan-card">
        <Icon name="calendar" />
        <div>
          <h3>{title}</h3>
          <p>{period(meeting)}</p>
          {series && <p class="series">{describeSeries(series)}</p>}
          <p class="code">{linkOf(room, timeInLink(meeting))}</p>
          {code && <p class="code">{t('people.code', { code })}</p>}
          {describeDialIn(state.dialIn, code).map((line) => <p key={line} class="code">{line}</p>)}
        </div>
      </div>
      <div class="pair">
        <Button ref={copyButton} autofocus variant="primary" icon="link" action="copy-invitation" onClick={() => void app.meetings.copyInvitation(meeting)}>{t('plan.copy')}</Button>
        <a class="button" href={app.meetings.calendar(meeting)} download="" data-action="calendar"><Icon name="calendar" /><span>{t('plan.calendar')}</span></a>
      </div>
      <div class="host-link">
        <p class="help">{t(stored ? 'plan.host.account' : 'plan.host')}</p>
        <Button small action="copy-host-link" onClick={() => void app.meetings.copyHostLink(room)}>{t('people.hostLink')}</Button>
        <Button small action="reset-links" onClick={() => askToResetLinks(app, room)}>{t('links.reset')}</Button>
      </div>
      {stored && <OrganizerActions key={room} app={app} meeting={meeting} />}
    </div>
  );
}
