// The services that send plaintext to another system: their settings, consent and faults.

import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { Failure } from '../../../lib/api';
import { consoleText } from '../../../ui/text/console';
import { fetchAlerts } from '../appliance/alerts';
import type { Alert } from '../appliance/alerts';
import { FindingText } from '../appliance/findingtext';
import { account } from '../session';
import {
  Button, Card, Checkbox, Details, Loaded, Notice, PageHeader, TextArea, TextField, common, confirmAction, definePage, openDialog, useDocumentForm, useQuery,
} from '../ui';
import type { Versioned } from '../ui';
import { ApprovalRow } from './approval';
import { runCommand } from './commands';
import type { KmsState, ServiceSettings, SettingField, SettingsEntry } from './commands';
import { OfficerDialog, QuorumNotice, canChangeKeys, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/services');
const consent = consoleText('keys/consent');
const keys = consoleText('keys/keys');

const pollMs = 3000;
const maxInputBytes = 4096;


/** Returns the service's own text for a field, or else the one that services share. */
function findText(group: 'field' | 'help', service: string, name: string): string | undefined {
  const key = [`${service}.${name}`, name].find((candidate) => t.value(group, candidate) !== candidate);
  return key && t.value(group, key);
}

function SettingInput({ service, field, value, onChange }: { service: string; field: SettingField; value: string; onChange: (value: string) => void }): VNode {
  const { name, kind, required } = field;
  const shared = { name, label: findText('field', service, name) ?? name, help: findText('help', service, name) };
  if (kind === 'flag') return <Checkbox {...shared} value={value === 'true'} onChange={(on) => onChange(String(on))} />;
  if (kind === 'roots') return <TextArea {...shared} rows={2} monospace value={value} onChange={onChange} />;
  const secret = kind === 'secret';
  return <TextField {...shared} type={secret ? 'password' : 'text'} autocomplete={secret ? 'new-password' : 'off'} required={required} value={value} onChange={onChange} />;
}

async function readSettings(service: string): Promise<Versioned<ServiceSettings>> {
  const document = (await runCommand(account, 'list-settings', {})).find((other) => other.service === service);
  if (!document) throw new Failure('not_found');
  return { document, version: document.version ?? '' };
}

/** The request is a value too, so that a new one is shown before it is discarded. No field has a space in its name. */
const requestName = 'requested change';

function toValues({ fields, active, pending }: ServiceSettings): Record<string, string> {
  const requested = Object.entries(pending?.values ?? {}).filter(([name, value]) => value !== active?.values[name]).map((pair) => pair.join('='));
  return {
    ...Object.fromEntries(fields.map((field) => [field.name, active?.values[field.name] ?? field.default ?? ''])),
    [requestName]: pending ? `${pending.asked}: ${requested.join(', ')}` : '',
  };
}

function EditDialog({ settings }: { settings: ServiceSettings }): VNode {
  const { service, type, fields } = settings;
  const credential = useRef('');
  const form = useDocumentForm({
    name: 'service-settings', document: settings, read: () => readSettings(service), toValues, fields: { [requestName]: { label: t('request') } },
    lists: Object.fromEntries(fields.filter(({ kind }) => kind === 'roots').map(({ name }) => [name, 'pem' as const])),
    save({ changes, version }) {
      const input = { service, values: changes, ...(version && { version }) };
      if (new Blob([JSON.stringify(input)]).size > maxInputBytes) throw new Error(t('tooLong'));
      return runCommand(account, 'set-settings', input, credential.current);
    },
    describeSaved: ({ pending }) => (pending ? consent('requested') : t('saved')),
  });
  const submit = (entered: string): Promise<void> => {
    credential.current = entered;
    return form.attributes.onSubmit();
  };
  const requester = form.values[requestName]?.split(':')[0];
  return (
    <OfficerDialog title={t('editTitle', { name: consent.value('type', type) })} submitLabel={t('save')} {...form.attributes} onSubmit={submit}>
      <Notice tone="warning">{t('warning')}</Notice>
      {requester && <Notice tone="warning">{t('replacesPending', { officer: requester })}</Notice>}
      {fields.map((field) => <SettingInput key={field.name} service={service} field={field} {...form.bind(field.name)} />)}
    </OfficerDialog>
  );
}

function EntryDetails({ settings: { service, fields }, entry }: { settings: ServiceSettings; entry: SettingsEntry }): VNode {
  const formatValue = ({ name, kind }: SettingField): VNode | string => {
    const value = <code>{entry.values[name]}</code>;
    if (kind === 'flag') return common(entry.values[name] === 'true' ? 'yes' : 'no');
    return kind === 'roots' ? <details><summary>{t('show')}</summary>{value}</details> : value;
  };
  return (
    <Details items={[
      ...fields.filter(({ name }) => entry.values[name]).map((field) => [findText('field', service, field.name) ?? field.name, formatValue(field)] as const),
      [keys('requestedBy'), entry.asked], Boolean(entry.agreed) && [keys('approvedBy'), entry.agreed],
    ]} />
  );
}

function PendingChange({ settings, entry }: { settings: ServiceSettings; entry: SettingsEntry }): VNode {
  const selection = { service: settings.service, id: entry.id };
  const review = (): void => {
    openDialog(
      <OfficerDialog title={t('approveTitle')} submitLabel={keys('approve')} onSubmit={(credential) => runCommand(account, 'approve-settings', selection, credential)}>
        <Notice tone="warning">{t('warning')}</Notice>
        <EntryDetails settings={settings} entry={entry} />
      </OfficerDialog>,
    );
  };
  return (
    <Notice tone="warning" title={t('pending', { officer: entry.asked })}>
      <div class="row">
        <Button small variant="primary" action="approve-settings" onClick={review}>{t('review')}</Button>
        {canChangeKeys() && <Button small action="reject-settings" onClick={() => runCommand(account, 'remove-settings', selection)}>{t('reject')}</Button>}
      </div>
    </Notice>
  );
}

function ServiceCard({ settings, state, alerts }: { settings: ServiceSettings; state: KmsState; alerts: readonly Alert[] }): VNode {
  const { service, type, active, pending } = settings;
  const name = consent.value('type', type);
  const faults = new Set(alerts.filter(({ subject }) => subject === service).map(({ message }) => message));
  const remove = (): void => confirmAction({
    title: t('removeTitle', { name }), message: t('removeMessage'), label: common('remove'), run: () => runCommand(account, 'remove-settings', { service }),
  });
  return (
    <Card title={name} description={consent.value('purpose', type)}>
      <div class="stack" data-service={service}>
        <ApprovalRow state={state} type={type} />
        {[...faults].map((message) => <Notice key={message} tone="danger" title={t('failing')}><FindingText text={message} /></Notice>)}
        {active ? <EntryDetails settings={settings} entry={active} /> : <p class="muted">{t('notConfigured')}</p>}
        {pending && <PendingChange settings={settings} entry={pending} />}
        <div class="row">
          <Button small action="edit-settings" onClick={() => openDialog(<EditDialog settings={settings} />)}>{t('edit')}</Button>
          {active && canChangeKeys() && <Button small variant="danger" action="remove-settings" onClick={remove}>{t('remove')}</Button>}
        </div>
      </div>
    </Card>
  );
}

function Services(): VNode {
  const kms = useKmsState(pollMs);
  const services = useQuery(() => runCommand(account, 'list-settings', {}), [], pollMs);
  const alerts = useQuery(fetchAlerts, [], pollMs);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={kms}>{(state) => (
        <>
          <QuorumNotice state={state} />
          <Loaded query={services}>{(all) => <>{all.map((settings) => <ServiceCard key={settings.service} settings={settings} state={state} alerts={alerts.data ?? []} />)}</>}</Loaded>
        </>
      )}</Loaded>
    </>
  );
}

export default definePage({ id: 'connected-services', section: 'keys', order: 22, title: () => t('title'), access: keyAccess, component: Services });
