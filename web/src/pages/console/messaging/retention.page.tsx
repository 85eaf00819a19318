import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { anyAccountChoices } from '../accounts/names';
import { Picker } from '../accounts/picker';
import type { MessagingAdmin } from '../api/schema';
import {
  Button, Card, Checkbox, DocumentForm, FormDialog, Loaded, Notice, NumberField, PageHeader, api, common, confirmSave, definePage, formatNumber, openDialog,
  showToast, useDocumentForm, useForm, useQuery,
} from '../ui';
import { settingsAccess } from './access';

const shared = consoleText('accounts/shared');
const t = consoleText('messaging/retention');

/** Asks before new settings are saved, and says how many messages they delete. */
async function confirmLoss(query: { days?: number; minDays?: number; maxDays?: number }, title: string, text: string, run: () => Promise<unknown>): Promise<unknown> {
  const { messages } = await api.get('/admin/v1/messaging/retention-preview', { query });
  return confirmSave({ title, message: <p><strong>{t('loss', { count: formatNumber(messages) })}</strong><br />{text}</p>, label: common('save'), run });
}

function PeriodForm({ policy }: { policy: MessagingAdmin['RetentionPolicy'] }): VNode {
  const form = useDocumentForm({
    name: 'retention', document: policy, read: () => api.read('/admin/v1/messaging/settings/retention'),
    toValues: ({ days }) => ({ expires: days > 0, days: days || 3650 }),
    save({ document: { days: stored }, values, version }) {
      const days = values.expires ? values.days : 0;
      const run = (): Promise<unknown> => api.put('/admin/v1/messaging/settings/retention', { body: { days }, version });
      const isShorter = days > 0 && (stored === 0 || days < stored);
      return isShorter ? confirmLoss({ days }, t('shortenTitle'), t('shortenMessage', { days: formatNumber(days) }), run) : run();
    },
  });
  return (
    <DocumentForm form={form}>
      <Checkbox label={t('expires')} {...form.bind('expires')} />
      {form.values.expires && <NumberField label={t('days')} help={t('daysHelp')} min={1} max={36500} required {...form.bind('days')} />}
    </DocumentForm>
  );
}

function LimitsForm({ limits }: { limits: MessagingAdmin['RetentionSpaceLimits'] }): VNode {
  const form = useDocumentForm({
    name: 'space-retention', document: limits, read: () => api.read('/admin/v1/messaging/settings/space-retention'),
    toValues: ({ minDays, maxDays }) => ({ shorter: minDays > 0, minDays: minDays || 30, longer: maxDays > 0, maxDays: maxDays || 36500 }),
    save({ values, version }) {
      const body = { minDays: values.shorter ? values.minDays : 0, maxDays: values.longer ? values.maxDays : 0 };
      return confirmLoss(body, t('limitsTitle'), t('limitsMessage'), () => api.put('/admin/v1/messaging/settings/space-retention', { body, version }));
    },
  });
  const { shorter, minDays, longer } = form.values;
  return (
    <DocumentForm form={form}>
      <Checkbox label={t('shorter')} {...form.bind('shorter')} />
      {shorter && <NumberField label={t('minDays')} min={1} max={36500} required {...form.bind('minDays')} />}
      <Checkbox label={t('longer')} {...form.bind('longer')} />
      {longer && <NumberField label={t('maxDays')} min={(shorter && minDays) || 1} max={36500} required {...form.bind('maxDays')} />}
    </DocumentForm>
  );
}

async function expireNow(): Promise<void> {
  showToast(t('expired', { count: formatNumber((await api.post('/admin/v1/messaging/expire')).expired) }));
}

function EraseDialog(): VNode {
  const form = useForm({ accounts: [] as readonly string[] });
  const submit = async (): Promise<void> => {
    let count = 0;
    for (const account of form.values.accounts) count += (await api.post('/admin/v1/messaging/accounts/{account}/erase', { path: { account } })).messages;
    showToast(t('erased', { count: formatNumber(count) }));
  };
  return (
    <FormDialog title={t('erasure')} submitLabel={t('erase')} danger onSubmit={submit}>
      <Picker label={shared('users')} help={t('accountHelp')} required source={anyAccountChoices} {...form.bind('accounts')} />
      <Notice tone="warning">{t('eraseWarning')}</Notice>
    </FormDialog>
  );
}

function Retention(): VNode {
  const query = useQuery(() => api.get('/admin/v1/messaging/settings/retention'));
  const limits = useQuery(() => api.get('/admin/v1/messaging/settings/space-retention'));
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Card title={t('period')} description={t('periodDescription')} actions={<Button write action="expire" onClick={expireNow}>{t('expireNow')}</Button>}>
        <Loaded query={query}>{(policy) => <PeriodForm policy={policy} />}</Loaded>
      </Card>
      <Card title={t('limits')} description={t('limitsDescription')}>
        <Loaded query={limits}>{(stored) => <LimitsForm limits={stored} />}</Loaded>
      </Card>
      <Card title={t('erasure')} description={t('erasureDescription')}
        actions={<Button write variant="danger" action="erase" onClick={() => openDialog(<EraseDialog />)}>{t('chooseUsers')}</Button>} />
    </>
  );
}

export default definePage({ id: 'retention', section: 'compliance', order: 20, title: () => t('title'), access: settingsAccess, component: Retention });
