// The mail settings. The identity service stores them, because the SMTP server carries reset links.

import type { VNode } from 'preact';
import { WriteAccess } from '../../../ui/components/access';
import { consoleText } from '../../../ui/text/console';
import { languageOptions } from '../accounts/mailcode';
import { readClientOrigin } from '../accounts/names';
import type { Identity } from '../api/schema';
import { account } from '../session';
import {
  Badge, Button, Card, Checkbox, Details, DocumentForm, Form, Loaded, Notice, NumberField, PageHeader, SelectField, TextArea, TextField, accountRoles, api,
  confirmAction, definePage, formatDateTime, showToast, splitList, useDocumentForm, useForm, useQuery,
} from '../ui';

const t = consoleText('settings/mail');

type State = Identity['MailState'];
type Security = Identity['SMTPServer']['security'];

const usualPorts: Record<Security, number> = { starttls: 587, tls: 465, none: 25 };
const pollMs = 10_000;

function toValues({ settings, fixedLinkUrl }: State, origin: string) {
  const { address, ...server } = settings?.server ?? { address: ':587', security: 'starttls' as Security };
  const colon = address.lastIndexOf(':');
  return {
    host: address.slice(0, colon), port: Number(address.slice(colon + 1)), username: '', password: '', roots: '', ...server,
    from: settings?.from ?? '', linkUrl: fixedLinkUrl ?? settings?.linkUrl ?? origin, language: settings?.language ?? 'en',
    selfServiceReset: settings?.selfServiceReset ?? false, alertsTo: settings?.alertsTo?.join('\n') ?? '',
  };
}

function toSettings({ host, port, security, username, password, roots, from, linkUrl, alertsTo, ...rest }: ReturnType<typeof toValues>): Identity['MailSettings'] {
  const protection = security === 'none' ? {} : { username: username.trim(), password, roots };
  return {
    ...rest, server: { address: `${host.trim()}:${port}`, security, ...protection },
    from: from.trim(), linkUrl: linkUrl.trim().replace(/\/$/, ''), alertsTo: splitList(alertsTo),
  };
}

function SettingsForm({ state, origin }: { state: State; origin: string }): VNode {
  const { settings, fromFile, fixedLinkUrl, alertsAllowed } = state;
  const form = useDocumentForm({
    name: 'mail', document: state, read: () => api.read('/v1/mail'), toValues: (stored) => toValues(stored, origin),
    lists: { alertsTo: 'words', roots: 'pem' },
    save: ({ values, version }) => api.put('/v1/mail', { body: toSettings(values), version }),
  });
  const { port, security, selfServiceReset } = form.values;
  const changeSecurity = (to: Security): void => form.set({ security: to, port: port === usualPorts[security] ? usualPorts[to] : port });
  return (
    <DocumentForm form={form}>
      <div class="fields">
        <TextField label={t('host')} required maxLength={253} {...form.bind('host')} />
        <NumberField label={t('port')} min={1} max={65535} required {...form.bind('port')} />
      </div>
      <SelectField label={t('security')} options={(['starttls', 'tls', 'none'] as const).map((kind) => [kind, t(`security.${kind}`)])}
        {...form.bind('security')} onChange={changeSecurity} />
      {security !== 'none' && (
        <>
          <TextField label={t('username')} {...form.bind('username')} />
          {!fromFile && <TextField label={t('password')} type="password" help={settings?.server.username && t('passwordHelp')} {...form.bind('password')} />}
          {!fromFile && <TextArea label={t('roots')} help={t('rootsHelp')} rows={2} monospace {...form.bind('roots')} />}
        </>
      )}
      <div class="fields">
        <TextField label={t('from')} type="email" required {...form.bind('from')} />
        <SelectField label={t('language')} options={languageOptions} {...form.bind('language')} />
      </div>
      {!fixedLinkUrl && <TextField label={t('linkUrl')} help={t('linkUrlHelp')} type="url" required {...form.bind('linkUrl')} />}
      {alertsAllowed && <TextArea label={t('alertsTo')} help={t('alertsToHelp')} rows={2} {...form.bind('alertsTo')} />}
      <Checkbox label={t('selfService')} help={t('selfServiceHelp')} {...form.bind('selfServiceReset')} />
      {selfServiceReset && <Notice tone="warning">{t('selfServiceWarning')}</Notice>}
    </DocumentForm>
  );
}

function turnOff(): void {
  confirmAction({ title: t('turnOff'), message: t('turnOffMessage'), label: t('turnOff'), run: () => api.delete('/v1/mail') });
}

function DeliveryCard({ state: { settings, fromFile, failure, lastSent, queued } }: { state: State }): VNode {
  const form = useForm({ to: account.state.user?.email ?? '' });
  const sendTest = async (): Promise<void> => {
    await api.post('/v1/mail/test', { body: { to: form.values.to.trim() } });
    showToast(t('testSent'));
  };
  if (!settings) return <Card title={t('delivery')} description={t('off')} />;
  const [state, tone] = failure ? ['failing', 'danger'] as const : lastSent ? ['working', 'good'] as const : ['untested', 'neutral'] as const;
  return (
    <Card title={t('delivery')} actions={!fromFile && <Button action="turn-off" onClick={turnOff}>{t('turnOff')}</Button>}>
      <Details items={[
        [t('state'), <Badge key="state" tone={tone}>{t(`state.${state}`)}</Badge>], [t('lastSent'), lastSent ? formatDateTime(lastSent) : '—'], [t('queued'), String(queued)],
      ]} />
      {failure && <Notice tone="danger"><span lang="en">{failure}</span></Notice>}
      <Form onSubmit={sendTest} submitLabel={t('test')} submit={{ action: 'send-test', variant: undefined }}>
        <TextField label={t('testTo')} help={t('testHelp')} type="email" required {...form.bind('to')} />
      </Form>
    </Card>
  );
}

function Mail(): VNode {
  const origin = useQuery(readClientOrigin);
  const query = useQuery(() => api.get('/v1/mail'), [], pollMs);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{(state) => (
        <div class="columns">
          <Card title={t('settings')}>
            {state.fromFile && <Notice tone="neutral">{t('fromFile')}</Notice>}
            <WriteAccess.Provider value={!state.fromFile}>
              {(origin.data !== undefined || Boolean(origin.error)) && <SettingsForm state={state} origin={origin.data ?? ''} />}
            </WriteAccess.Provider>
          </Card>
          <DeliveryCard state={state} />
        </div>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'mail', section: 'system', order: 20, title: () => t('title'), access: accountRoles({ write: ['admin', 'operator'] }), component: Mail });
