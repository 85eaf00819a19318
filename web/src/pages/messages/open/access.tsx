// Tells members who else can read a space, and lets moderators open it.

import './open.css';
import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { calendarService } from '../../../lib/messaging/calendar';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Space } from '../../../lib/messaging/space';
import { domainOf } from '../../../lib/messaging/wire';
import { Button } from '../../../ui/components/button';
import { FormDialog } from '../../../ui/components/dialog';
import { Icon } from '../../../ui/components/icon';
import { useEventListener } from '../../../ui/hooks';
import { t as calendarText } from '../../../ui/text/calendar';
import { s } from '../../../ui/text/spaces';
import { runAction, useMessaging, useSelector } from '../context';
import { showDialog } from '../dialogs';
import { describeGroup } from '../members/group';
import { joinNames } from '../people/names';
import { connectOpenSpaces } from './actions';

// No event announces a consent, and the appliance could withhold one.
const refreshMs = 60_000;

const findHost = (client: MessagingClient, space: Space): string => space.info.host || domainOf(client.account);

export function AccessBanner({ space }: { space: Space }): VNode {
  const domain = findHost(useMessaging().client, space);
  const access = useSelector(() => space.access.current);
  const refreshAccess = (): void => {
    if (!document.hidden) space.access.queryResource().catch(() => undefined); // without the KMS, nothing can be sent either
  };
  useEventListener(document, 'visibilitychange', refreshAccess);
  useLayoutEffect(() => {
    const timer = setInterval(refreshAccess, refreshMs);
    return () => clearInterval(timer);
  }, [space]);
  const services = access?.services.filter((type) => type !== calendarService && type !== 'summarizer').map((type) => s.value('service', type)) ?? [];
  return (
    <div role="status">
      {access?.open && <p data-access="open"><Icon name="unlock" />{s('access.open', { domain })}</p>}
      {access?.services.includes(calendarService) && <p data-access="calendar"><Icon name="calendar" />{calendarText('access', { domain })}</p>}
      {access?.services.includes('summarizer') && <p data-access="assistant"><Icon name="eye" />{s('access.assistant', { domain })}</p>}
      {access?.group && <p data-access="group"><Icon name="people" />{describeGroup(access.group)}</p>}
      {services.length > 0 && <p data-access="services"><Icon name="eye" />{s(access?.singleAdministrator ? 'services.single' : 'services', { domain, services: joinNames(services) })}</p>}
    </div>
  );
}

export function AccessSetting({ space }: { space: Space }): VNode | null {
  const messaging = useMessaging();
  const { open, group, canChange } = useSelector(() => ({ ...space.access.current, canChange: space.info.moderator && !space.info.host }));
  if (space.info.peer || open === undefined) return null;
  const spaces = connectOpenSpaces(messaging);
  const confirmOpening = (): void => showDialog(messaging, (
    <FormDialog name="open-space" title={s('open.title')} submitLabel={s('open')} submit={{ action: 'confirm' }} onSubmit={() => spaces.setOpen(space, true)}>
      <p>{s('open.text')}</p>
    </FormDialog>
  ));
  return (
    <section class="stack tight">
      <h3>{s('access')}</h3>
      <p class="help">{open ? s('access.open', { domain: findHost(messaging.client, space) }) : s(group ? 'access.group' : 'access.private')}</p>
      {canChange && (
        <Button small action={open ? 'close-space' : 'open-space'} onClick={open ? () => runAction(messaging, spaces.setOpen(space, false)) : confirmOpening}>
          {s(open ? 'close' : 'open')}
        </Button>
      )}
    </section>
  );
}
