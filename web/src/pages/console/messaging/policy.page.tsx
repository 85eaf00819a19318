import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { groupChoices } from '../accounts/names';
import { ViewTabs, announceSaved } from '../accounts/parts';
import { Picker } from '../accounts/picker';
import type { MessagingAdmin } from '../api/schema';
import { Card, Checkbox, CheckboxGroup, Form, Loaded, PageHeader, SelectField, TextArea, api, definePage, splitList, useForm, useQuery } from '../ui';
import type { PageProps } from '../ui';
import { settingsAccess } from './access';
import { ContactRules, loadContacts, updateContacts } from './contactrules';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/policy');

type FileRule = MessagingAdmin['FilesRule'];

const clientTypes = ['browser', 'mobile', 'app', 'bot'] as const;

function ExternalForm({ external }: { external: readonly string[] }): VNode {
  const form = useForm({ mode: external.includes('*') ? 'all' : external.length > 0 ? 'listed' : 'none', domains: external.filter((domain) => domain !== '*').join('\n') });
  const { mode, domains } = form.values;
  const submit = (): Promise<void> => announceSaved(updateContacts(() => ({ external: mode === 'all' ? ['*'] : mode === 'listed' ? splitList(domains.toLowerCase()) : [] })));
  return (
    <Form write onSubmit={submit}>
      <SelectField label={t('externalMode')} options={[['none', t('external.none')], ['listed', t('external.listed')], ['all', t('external.all')]]} {...form.bind('mode')} />
      {mode === 'listed' && <TextArea label={t('domains')} help={t('onePerLine')} rows={3} required placeholder="partner.example" {...form.bind('domains')} />}
    </Form>
  );
}

function Contacts(): VNode {
  const query = useQuery(loadContacts);
  return (
    <Loaded query={query}>{({ external, rules }) => (
      <>
        <Card title={t('external')} description={t('externalDescription')}><ExternalForm external={external} /></Card>
        <ContactRules rules={rules} />
      </>
    )}</Loaded>
  );
}

function FileRuleForm({ direction, rule }: { direction: 'uploads' | 'downloads'; rule: FileRule }): VNode {
  const form = useForm({ allow: rule.allow, clients: rule.clients ?? [], networks: (rule.networks ?? []).join('\n'), groups: rule.groups ?? [] });
  const submit = (): Promise<void> =>
    announceSaved(api.put(`/admin/v1/messaging/settings/${direction}`, { body: { ...form.values, networks: splitList(form.values.networks) } }));
  return (
    <Form write onSubmit={submit}>
      <Checkbox label={t(`allow.${direction}`)} {...form.bind('allow')} />
      {form.values.allow && (
        <>
          <CheckboxGroup label={t('clients')} help={t('clientsHelp')} options={clientTypes.map((type) => [type, t(`client.${type}`)])} {...form.bind('clients')} />
          <TextArea label={t('networks')} help={t('networksHelp')} rows={2} monospace placeholder="192.0.2.0/24" {...form.bind('networks')} />
          <Picker label={shared('groups')} help={t('groupsHelp')} source={groupChoices} {...form.bind('groups')} />
        </>
      )}
    </Form>
  );
}

function FileRuleCard({ direction }: { direction: 'uploads' | 'downloads' }): VNode {
  const query = useQuery(() => api.get(`/admin/v1/messaging/settings/${direction}`), [direction]);
  return <Card title={t(direction)}><Loaded query={query}>{(rule) => <FileRuleForm direction={direction} rule={rule} />}</Loaded></Card>;
}

function WhiteboardForm({ uninspected }: { uninspected: boolean }): VNode {
  const form = useForm({ uninspected });
  const submit = (): Promise<void> => announceSaved(api.put('/admin/v1/messaging/settings/whiteboards', { body: form.values }));
  return <Form write onSubmit={submit}><Checkbox label={t('uninspected')} {...form.bind('uninspected')} /></Form>;
}

function WhiteboardCard(): VNode {
  const query = useQuery(() => api.get('/admin/v1/messaging/settings/whiteboards'));
  return <Card title={t('whiteboards')} description={t('whiteboardsDescription')}><Loaded query={query}>{(settings) => <WhiteboardForm {...settings} />}</Loaded></Card>;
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
