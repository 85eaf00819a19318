import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { groupChoices } from '../accounts/names';
import { ViewTabs } from '../accounts/parts';
import { Picker } from '../accounts/picker';
import type { MessagingAdmin } from '../api/schema';
import { Card, Checkbox, CheckboxGroup, DocumentForm, Loaded, PageHeader, SelectField, TextArea, api, definePage, splitList, useDocumentForm, useQuery } from '../ui';
import type { PageProps } from '../ui';
import { formatChoices } from '../ui/choices';
import { settingsAccess } from './access';
import { ContactRules, readContacts } from './contactrules';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/policy');

type FileRule = MessagingAdmin['FilesRule'];

const clientTypes = ['browser', 'mobile', 'app', 'bot'] as const;

function ExternalForm({ policy }: { policy: MessagingAdmin['ContactsPolicy'] }): VNode {
  const form = useDocumentForm({
    name: 'external-contacts', document: policy, read: readContacts,
    lists: { domains: 'words' },
    toValues: ({ external }) => ({ mode: external.includes('*') ? 'all' : external.length > 0 ? 'listed' : 'none', domains: external.filter((domain) => domain !== '*').join('\n') }),
    save({ document, values: { mode, domains }, version }) {
      const external = mode === 'all' ? ['*'] : mode === 'listed' ? splitList(domains.toLowerCase()) : [];
      return api.put('/admin/v1/messaging/settings/contacts', { body: { ...document, external }, version });
    },
  });
  return (
    <DocumentForm form={form}>
      <SelectField label={t('externalMode')} options={[['none', t('external.none')], ['listed', t('external.listed')], ['all', t('external.all')]]} {...form.bind('mode')} />
      {form.values.mode === 'listed' && <TextArea label={t('domains')} help={t('onePerLine')} rows={3} required placeholder="partner.example" {...form.bind('domains')} />}
    </DocumentForm>
  );
}

function Contacts(): VNode {
  const query = useQuery(readContacts);
  return (
    <Loaded query={query}>{({ document: policy }) => (
      <>
        <Card title={t('external')} description={t('externalDescription')}><ExternalForm policy={policy} /></Card>
        <ContactRules policy={policy} />
      </>
    )}</Loaded>
  );
}

function FileRuleForm({ direction, rule }: { direction: 'uploads' | 'downloads'; rule: FileRule }): VNode {
  const form = useDocumentForm({
    name: 'file-rule', document: rule, read: () => api.read(`/admin/v1/messaging/settings/${direction}`),
    lists: { networks: 'words' },
    toValues: ({ allow, clients, networks, groups }) => ({ allow, clients: clients ?? [], networks: (networks ?? []).join('\n'), groups: groups ?? [] }),
    fields: { groups: { format: (groups) => formatChoices(groupChoices, groups) } },
    save: ({ values, version }) => api.put(`/admin/v1/messaging/settings/${direction}`, { body: { ...values, networks: splitList(values.networks) }, version }),
  });
  return (
    <DocumentForm form={form}>
      <Checkbox label={t(`allow.${direction}`)} {...form.bind('allow')} />
      {form.values.allow && (
        <>
          <CheckboxGroup label={t('clients')} help={t('clientsHelp')} options={clientTypes.map((type) => [type, t(`client.${type}`)])} {...form.bind('clients')} />
          <TextArea label={t('networks')} help={t('networksHelp')} rows={2} monospace placeholder="192.0.2.0/24" {...form.bind('networks')} />
          <Picker label={shared('groups')} help={t('groupsHelp')} source={groupChoices} {...form.bind('groups')} />
        </>
      )}
    </DocumentForm>
  );
}

function FileRuleCard({ direction }: { direction: 'uploads' | 'downloads' }): VNode {
  const query = useQuery(() => api.get(`/admin/v1/messaging/settings/${direction}`), [direction]);
  return <Card title={t(direction)}><Loaded query={query}>{(rule) => <FileRuleForm direction={direction} rule={rule} />}</Loaded></Card>;
}

function WhiteboardForm({ settings }: { settings: MessagingAdmin['WhiteboardsInspection'] }): VNode {
  const form = useDocumentForm({
    name: 'whiteboards', document: settings, read: () => api.read('/admin/v1/messaging/settings/whiteboards'), toValues: (stored) => stored,
    save: ({ values, version }) => api.put('/admin/v1/messaging/settings/whiteboards', { body: values, version }),
  });
  return <DocumentForm form={form}><Checkbox label={t('uninspected')} {...form.bind('uninspected')} /></DocumentForm>;
}

function WhiteboardCard(): VNode {
  const query = useQuery(() => api.get('/admin/v1/messaging/settings/whiteboards'));
  return <Card title={t('whiteboards')} description={t('whiteboardsDescription')}><Loaded query={query}>{(settings) => <WhiteboardForm settings={settings} />}</Loaded></Card>;
}

function Policies({ parameters: [view = ''] }: PageProps): VNode {
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <ViewTabs page="messaging-policy" label={t('title')} view={view} views={[['', t('contacts')], ['files', t('files')], ['whiteboards', t('whiteboards')]]} />
      {view === 'files' ? <div class="columns"><FileRuleCard direction="uploads" /><FileRuleCard direction="downloads" /></div>
        : view === 'whiteboards' ? <WhiteboardCard /> : <Contacts />}
    </>
  );
}

export default definePage({ id: 'messaging-policy', section: 'messaging', order: 10, title: () => t('title'), access: settingsAccess, component: Policies });
