// Connects the user's CalDAV calendar, and shows the connector's report.

import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { calendarService, loadConnection, saveConnection } from '../../lib/messaging/calendar';
import type { Connection } from '../../lib/messaging/calendar';
import { ServiceChannel } from '../../lib/messaging/servicechannel';
import { Button } from '../../ui/components/button';
import { confirmAction } from '../../ui/components/dialog';
import { Loaded, Notice } from '../../ui/components/feedback';
import { SelectField, TextField } from '../../ui/components/fields';
import { Form, useForm } from '../../ui/components/form';
import { useQuery } from '../../ui/components/query';
import { t as commonText } from '../../ui/i18n';
import { t } from '../../ui/text/calendar';
import { TranslatedError } from '../../ui/translatederror';
import { useMessaging } from '../messages/context';

const refreshMs = 2000;

interface Discovery { state: string; calendars: readonly { path: string; name: string }[]; addresses: readonly string[] }

export function ConnectionSection(): VNode | null {
  const { services } = useMessaging().client;
  const channel = useMemo(() => new ServiceChannel(services, 'agenda'), [services]);
  const [server, setServer] = useState(''); // while the form is open
  const query = useQuery(async () => ({
    connection: await loadConnection(services), isRunning: (await channel.list().catch((): string[] => [])).includes(calendarService),
  }), [], refreshMs);
  const openForm = async (): Promise<void> => setServer((await channel.call<{ server: string }>(calendarService, 'describe', {})).server);
  const confirmDisconnection = (): void => confirmAction({
    name: 'disconnect-calendar', title: t('connection.title'), message: t('connection.disconnect.warning'), label: t('connection.disconnect'),
    run: () => services.transport.call('DELETE', '/calendar/connection'),
  });
  return (
    <Loaded query={query}>
      {({ connection, isRunning }) => (connection || isRunning) && (
        <section class="stack tight">
          <h3>{t('connection.title')}</h3>
          <p class="help">{t('connection.help')}</p>
          {server ? <ConnectionForm channel={channel} server={server} previous={connection} onClose={() => setServer('')} /> : (
            <>
              {connection && <ConnectionReport {...connection} state={isRunning ? connection.state : 'off'} />}
              <div class="row">
                {isRunning && <Button small variant={connection ? undefined : 'primary'} action="connect-calendar" onClick={openForm}>{t(connection ? 'connection.change' : 'connection.connect')}</Button>}
                {connection && <Button small action="disconnect-calendar" onClick={confirmDisconnection}>{t('connection.disconnect')}</Button>}
              </div>
            </>
          )}
        </section>
      )}
    </Loaded>
  );
}

function ConnectionReport({ name, user, state, notices }: Connection): VNode {
  return (
    <div class="stack tight" role="status" data-state={state}>
      <Notice tone={state === 'ok' || state === 'pending' ? 'neutral' : 'warning'} title={name && `${name} (${user})`}><span>{t.value('state', state)}</span></Notice>
      {notices.map(({ title, reason }, i) => <Notice key={i} tone="warning" title={title}><span>{t.value('reason', reason)}</span></Notice>)}
    </div>
  );
}

function ConnectionForm({ channel, server, previous, onClose }: { channel: ServiceChannel; server: string; previous: Connection | null; onClose: () => void }): VNode {
  const { app, client } = useMessaging();
  const email = app.account.state.user?.email ?? '';
  const form = useForm({ user: previous?.user || email, password: '', calendar: previous?.calendar ?? '' });
  const [found, setFound] = useState<Discovery | null>(null);
  const connectCalendar = async (): Promise<void> => {
    const credentials = { server, user: form.values.user.trim(), password: form.values.password };
    const discovery = found ?? await channel.call<Discovery>(calendarService, 'discover', credentials);
    if (discovery.state !== 'ok') throw new TranslatedError(t.value('state', discovery.state));
    const chosen = discovery.calendars.find(({ path }) => path === form.values.calendar) ?? discovery.calendars[0];
    if (!chosen) throw new TranslatedError(t('state.no-calendar'));
    if (!found && discovery.calendars.length > 1) {
      form.set({ calendar: chosen.path });
      return setFound(discovery);
    }
    const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
    await saveConnection(client.services, { ...credentials, calendar: chosen.path, name: chosen.name, addresses: [email, ...discovery.addresses], timeZone }, previous);
    onClose();
  };
  return (
    <Form validate onSubmit={connectCalendar} submitLabel={t('connection.connect')} submit={{ action: 'confirm' }} buttons={<Button action="cancel" onClick={onClose}>{commonText('control.cancel')}</Button>}>
      {found ? <SelectField id="caldav-calendar" label={t('connection.calendar')} options={found.calendars.map(({ path, name }) => [path, name])} {...form.bind('calendar')} /> : (
        <>
          <p>{t('connection.server', { server })}</p>
          <TextField id="caldav-user" label={t('connection.user')} autocomplete="off" maxLength={256} required {...form.bind('user')} />
          <TextField id="caldav-password" type="password" label={t('connection.password')} autocomplete="new-password" maxLength={1024} required {...form.bind('password')} />
        </>
      )}
    </Form>
  );
}
